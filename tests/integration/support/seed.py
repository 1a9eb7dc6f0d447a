"""The seed of a random test."""

import os
import random


def default_seed():
    """Returns TEST_SEED, which CTest makes from the source. A test that is run by hand gets a random seed."""
    return int(os.environ.get("TEST_SEED") or random.SystemRandom().randrange(2**32))
