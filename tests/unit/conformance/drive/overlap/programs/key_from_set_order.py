"""A broken handler: the order of a set of strings differs in the process after a kill."""

import hashlib

import modelcheck


def key_of(items):
    return hashlib.sha256(",".join(set(items)).encode()).hexdigest()


class Shop:
    redelivered = ("deliver",)

    def __init__(self):
        self.charges = {}

    def deliver(self, w):
        key = key_of(["apple", "pear", "plum", "fig"])
        modelcheck.pause()
        self.charges.setdefault(key, 5)
        modelcheck.pause()

    def observe(self):
        return {"charges": len(self.charges)}


if __name__ == "__main__":
    print(modelcheck.drive(Shop))
