#!/usr/bin/env python3
"""Each alert has a drill, and each drill's alerts exist. Otherwise `make fire-drill` stops before its first drill."""

import pathlib
import re
import sys

from drill import DRILLS

rules = (pathlib.Path(__file__).resolve().parents[3] / "monitoring/alerts.yml").read_text()
unmatched = set(re.findall(r"- alert: (\w+)", rules)) ^ {alert for drill in DRILLS.values() for alert in drill.alerts}
sys.exit(f"alerts without a drill, or drills without an alert: {sorted(unmatched)}" if unmatched else 0)
