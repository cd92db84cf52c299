"""A broken handler that imports the module with its memory only during the clean run."""

import modelcheck


class Provider:
    """Stands for a payment service that ignores a key which it has seen."""

    def __init__(self):
        self.charges = {}

    def charge(self, key, order):
        modelcheck.pause()
        self.charges.setdefault(key, order)
        modelcheck.pause()


def handle(provider, order):
    import late_keys

    provider.charge(late_keys.key_of(order), order)


class Webhook:
    redelivered = ("shipped",)

    def __init__(self):
        self.provider = Provider()

    def shipped(self, w):
        handle(self.provider, "A7")

    def observe(self):
        return {"charges": sorted(self.provider.charges.values())}


if __name__ == "__main__":
    print(modelcheck.drive(Webhook))
