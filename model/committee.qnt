// Members and thresholds (docs/spec/formats.md#thresholds).
module committee {
  type Member = int
  type Round = int

  // The parents of round r are of round r - LANES (docs/spec/lanes.md).
  pure val LANES = 1

  pure val STAKES = [1, 1, 1, 1]
  pure val FAULTY = Set(3)

  pure val N = STAKES.length()
  pure val MEMBERS = 0.to(N - 1)
  pure val HONEST = MEMBERS.exclude(FAULTY)

  pure def stakeOf(members: Set[Member]): int = members.fold(0, (sum, m) => sum + STAKES[m])

  pure val TOTAL = stakeOf(MEMBERS)
  pure val F = (TOTAL - 1) / 3

  pure def isQuorum(members: Set[Member]): bool = stakeOf(members) >= TOTAL - F

  // Members of stake F + 1 include an honest one.
  pure def exceedsF(members: Set[Member]): bool = stakeOf(members) > F

  pure def max(a: int, b: int): int = if (a > b) a else b
  pure def min(a: int, b: int): int = if (a < b) a else b
}
