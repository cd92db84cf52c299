"""Twenty message handlers and a judge, by a language model that had not seen the code of `drive`.

Do not adapt them to `drive`. `judge.py` finds their verdicts with real processes and signals, and
`adapters.py` gives them to `drive` as the guide says. They need a release of redis-py, so
`__main__.py` runs them in a process of its own.
"""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterable
from typing import Any, Literal

from examples.support.releases import environment

RELEASES = ("redis==8.2.1",)

BROKEN_BY = {
    "WalletWebhook": None,
    "LoyaltyAward": "overtaken",
    "OrderOutbox": None,
    "ProfileProjection": "zombie",
    "CheckoutSaga": "zombie",
    "BookingSaga": None,
    "MonthlyInvoice": None,
    "PriceFeed": None,
    "TranscodeTask": "zombie",
    "ExportTask": None,
    "SellerPayout": None,
    "SubscriptionRenewal": "kill",
    "WelcomeOutbox": "zombie",
    "UsageMeter": None,
    "PushWebhook": "kill",
    "StockReservation": None,
    "InterestAccrual": "zombie",
    "WeeklyDigest": None,
    "ParcelTracker": "zombie",
    "DonationCapture": "kill",
}
"""The first fault with which the judge breaks each handler, by the name that `drive` gives it."""


def figures_of(tester: Literal["drive", "judge"], names: Iterable[str]) -> list[dict[str, Any]]:
    """Test some handlers, and return what `__main__.py` prints for each."""
    command = [sys.executable, "-m", __name__, tester, *names]
    output = subprocess.check_output(command, env=environment(RELEASES), encoding="utf-8")
    return [json.loads(line) for line in output.splitlines()]
