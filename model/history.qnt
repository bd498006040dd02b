// Members prune, compact, skip and fetch the pre-blocks of two namespaces (docs/operate/node.md#retention,
// docs/spec/recovery.md#starting-from-a-checkpoint). It follows consensus/node/preblocks/retention.c.
//
// Each member may have any size limit, so it prunes whatever its holds allow. A pre-block is *held* while its rollup has
// not applied it in a finalized block. `init` chooses which members have --retain-for.
module history {
  import committee.* from "./committee"

  pure val NAMESPACES = Set(0, 1)
  pure val INDEXES = 1.to(3)

  type Preblock = (int, int) // namespace and index

  type Node = {
    made: int -> int,        // the last index of each chain that it has built or skipped
    store: Set[Preblock],
    written: Set[Preblock],  // to a run file that is not synced yet
    runFiles: Set[Preblock],
    reports: int -> int,     // what its rollup nodes have reported as applied since its start; -1: no answer yet
  }

  type State = {
    holders: Set[Member],
    applied: int -> int,
    nodes: Member -> Node,
    entrusted: Set[Preblock], // all that a member with --retain-for has ever stored
  }

  var s: State

  pure val NO_REPORTS = NAMESPACES.mapBy(_ => -1)

  pure def copiesOf(node: Node): Set[Preblock] = node.store.union(node.runFiles)

  def isCertified(ns: int, index: int): bool =
    isQuorum(FAULTY.union(HONEST.filter(m => s.nodes.get(m).made.get(ns) >= index)))
  def lastPrunable(m: Member, ns: int): int = if (s.holders.contains(m)) s.nodes.get(m).reports.get(ns) else INDEXES.size()

  action change(m: Member, node: Node): bool = s' = { ...s,
    nodes: s.nodes.set(m, node),
    entrusted: if (s.holders.contains(m)) s.entrusted.union(copiesOf(node)) else s.entrusted }

  action build(m: Member, ns: int, index: int): bool = {
    val node = s.nodes.get(m)
    all {
      index == node.made.get(ns) + 1,
      change(m, { ...node, made: node.made.set(ns, index), store: node.store.union(Set((ns, index))) }),
    }
  }

  action apply(ns: int, index: int): bool =
    all { index == s.applied.get(ns) + 1, isCertified(ns, index), s' = { ...s, applied: s.applied.set(ns, index) } }

  action report(m: Member, ns: int): bool =
    change(m, { ...s.nodes.get(m), reports: s.nodes.get(m).reports.set(ns, s.applied.get(ns)) })

  action prune(m: Member, ns: int, index: int): bool = {
    val node = s.nodes.get(m)
    def kept(copies) = copies.filter(p => p._1 != ns or p._2 > min(index, lastPrunable(m, ns)))
    all { isCertified(ns, index), change(m, { ...node, store: kept(node.store), runFiles: kept(node.runFiles) }) }
  }

  // Compaction copies pre-blocks to a run file, and the store then forgets them.
  action copy(m: Member, ns: int, index: int): bool = {
    val node = s.nodes.get(m)
    change(m, { ...node, written: node.written.union(node.store.intersect(Set((ns, index)))) })
  }

  action sync(m: Member): bool =
    change(m, { ...s.nodes.get(m), written: Set(), runFiles: s.nodes.get(m).runFiles.union(s.nodes.get(m).written) })

  action forgetCopied(m: Member): bool =
    change(m, { ...s.nodes.get(m), store: s.nodes.get(m).store.exclude(s.nodes.get(m).runFiles) })

  action startFromCheckpoint(m: Member, heads: int -> int): bool = {
    val node = s.nodes.get(m)
    all {
      NAMESPACES.forall(ns => heads.get(ns) >= node.made.get(ns) and isCertified(ns, heads.get(ns))),
      change(m, { ...node, made: heads }),
    }
  }

  action fetch(m: Member, ns: int, index: int): bool = all {
    index <= s.nodes.get(m).made.get(ns) and HONEST.exists(peer => copiesOf(s.nodes.get(peer)).contains((ns, index))),
    change(m, { ...s.nodes.get(m), written: s.nodes.get(m).written.union(Set((ns, index))) }),
  }

  action crash(m: Member): bool = change(m, { ...s.nodes.get(m), written: Set(), reports: NO_REPORTS })

  action begin(holders: Set[Member]): bool = s' = {
    holders: holders,
    applied: NAMESPACES.mapBy(_ => 0),
    nodes: HONEST.mapBy(_ =>
      { made: NAMESPACES.mapBy(_ => 0), store: Set(), written: Set(), runFiles: Set(), reports: NO_REPORTS }),
    entrusted: Set(),
  }

  action init = {
    nondet holders = HONEST.powerset().oneOf()
    begin(holders)
  }

  action step = {
    nondet m = HONEST.oneOf()
    nondet ns = NAMESPACES.oneOf()
    nondet index = INDEXES.oneOf()
    nondet heads = NAMESPACES.setOfMaps(INDEXES.union(Set(0))).oneOf()
    any {
      build(m, ns, index), apply(ns, index), report(m, ns), prune(m, ns, index),
      copy(m, ns, index), sync(m), forgetCopied(m), startFromCheckpoint(m, heads), fetch(m, ns, index), crash(m),
    }
  }

  // ---- Properties ----

  def hasCopy(p: Preblock): bool = HONEST.exists(m => copiesOf(s.nodes.get(m)).contains(p))

  // No step removes the last honest copy of a held pre-block, once a member with --retain-for has stored it.
  val lastCopyStays = s.entrusted.forall(p => p._2 <= s.applied.get(p._1) or hasCopy(p))

  // ---- States that must be reachable ----

  val prunedEverywhere = s.entrusted.exists(p => not(hasCopy(p)))
  val onlyInRunFile = s.entrusted.exists(p => p._2 > s.applied.get(p._1) and isCertified(p._1, p._2) and
    HONEST.forall(m => not(s.nodes.get(m).store.contains(p))))
}
