// Two honest nodes order one DAG (docs/spec/ordering.md#why-the-commit-rule-is-safe).
//
// `init` chooses the DAG that the run will end with. In each step both nodes decide their next round, each from any
// part of that DAG. A node may know less than it knew before, which covers restarts and starts from a checkpoint.
// Nodes that decide do not influence each other, so it loses no behaviour that they take their steps together.
module agreement {
  import committee.* from "./committee"
  import ordering.* from "./ordering"

  pure val ROUNDS = 8

  pure val VERTICES = tuples(1.to(ROUNDS), MEMBERS)
  pure val QUORUMS = MEMBERS.powerset().filter(isQuorum)

  // Every remainder modulo 3 and 4, the stakes that can remain after exclusions.
  pure val DRAWS = 0.to(11)

  type World = {
    faulty: Member,
    certified: Set[Vertex],
    parents: Vertex -> Set[Vertex], // of the certified header, or else of the only header of an honest author
    draws: Round -> int,
  }

  // What has reached a node since it last started.
  type Received = {
    certificates: Set[Vertex],
    headers: Set[Vertex],
    forged: Set[Vertex], // the parents of the faulty member's first headers, which can differ for each node and start
    hasRestarted: bool,
  }

  type Node = { memory: List[Record], store: List[Record], decision: Decision }

  var world: World
  var nodes: List[Node]
  var round: Round

  pure def viewOf(w: World, received: Received, gcRound: Round): View = {
    pure val verified = received.certificates.intersect(w.certified)
    // A certificate is suspended until its parents are in the DAG, or garbage-collected.
    pure val dag = range(1, ROUNDS + 1).foldl(Set(), (entered, q) => entered.union(verified.ofRound(q).filter(v =>
      q > gcRound and (q <= gcRound + LANES or w.parents.get(v).subseteq(entered)))))
    pure def children(v, among, references) = among.ofRound(v._1 + LANES).filter(references).authorsIn(v._1 + LANES)

    {
      dag: dag,
      parents: w.parents,
      certifiedChildren: VERTICES.mapBy(v => children(v, verified, child => w.parents.get(child).contains(v))),
      firstChildren: VERTICES.mapBy(v => children(v, received.headers, child =>
        if (child._2 == w.faulty) received.forged.contains(v) else w.parents.get(child).contains(v))),
      top: ROUNDS,
    }
  }

  pure def advance(w: World, node: Node, received: Received, r: Round): Node = {
    pure val records = if (received.hasRestarted) node.store else node.memory
    pure val view = viewOf(w, received, cutoff(r))
    pure val leaders = leadersOf(w.draws, nonLeadersBy(records))
    pure val decision = decide(view, leaders, excludedBy(records), r)
    pure val record = recordOf(view, records, leaders.get(r), decision, r)

    {
      memory: lastRecords(records.append(record)),
      store: lastRecords(node.store.append(record)),
      decision: { ...decision, isDecided: decision.isDecided and hasOrdered(view, records, r) },
    }
  }

  // In each round a quorum is certified. A header that would reference other vertices references all certified ones.
  action begin(faulty: Member, authors: Round -> Set[Member], named: Vertex -> Set[Member], draws: Round -> int): bool = {
    pure val certified = VERTICES.filter(v => authors.get(v._1).contains(v._2))
    pure val parents = VERTICES.mapBy(v => {
      pure val wanted = named.get(v).map(a => (v._1 - LANES, a))
      if (wanted.subseteq(certified)) wanted else certified.ofRound(v._1 - LANES)
    })
    pure val node = { memory: [], store: [], decision: { isDecided: true, direct: Set(), indirect: Set(), skipped: Set() } }
    all {
      world' = { faulty: faulty, certified: certified, parents: parents, draws: draws },
      nodes' = [node, node],
      round' = 0,
    }
  }

  action order(one: Received, other: Received): bool = {
    val after = [advance(world, nodes[0], one, round + 1), advance(world, nodes[1], other, round + 1)]
    all { after[0].decision.isDecided, after[1].decision.isDecided, nodes' = after, round' = round + 1, world' = world }
  }

  action init = {
    nondet faulty = MEMBERS.oneOf()
    nondet authors = 1.to(ROUNDS).setOfMaps(QUORUMS).oneOf()
    nondet named = VERTICES.setOfMaps(QUORUMS).oneOf()
    nondet draws = 1.to(ROUNDS).setOfMaps(DRAWS).oneOf()
    begin(faulty, authors, named, draws)
  }

  action step = {
    nondet certificates = Set(0, 1).setOfMaps(VERTICES.powerset()).oneOf()
    nondet headers = Set(0, 1).setOfMaps(VERTICES.powerset()).oneOf()
    nondet forged = Set(0, 1).setOfMaps(VERTICES.powerset()).oneOf()
    nondet restarted = Set(0, 1).powerset().oneOf()
    def received(i) = {
      certificates: certificates.get(i), headers: headers.get(i), forged: forged.get(i), hasRestarted: restarted.contains(i)
    }
    all { round + LANES < ROUNDS, order(received(0), received(1)) }
  }

  // ---- Properties ----

  // Every vertex that is two or more rounds above a direct one in its lane reaches it.
  val directIsReached = {
    val whole = viewOf(world, { certificates: VERTICES, headers: Set(), forged: Set(), hasRestarted: false }, 0)
    whole.dag.filter(v => v._1 >= round + 2 * LANES and (v._1 - round) % LANES == 0).forall(v =>
      nodes[0].decision.direct.subseteq(reached(whole, v, max(1, round)).authorsIn(round)))
  }

  // It holds after every step, so the records of honest nodes are prefixes of each other.
  val equalRecords = round == 0 or nodes[0].memory[min(round, WINDOW) - 1] == nodes[1].memory[min(round, WINDOW) - 1]

  // The last record outputs only certified vertices, each once, and after those of its parents that are above the cutoff.
  val parentsFirst = round == 0 or {
    val records = nodes[0].memory
    val groups = records[records.length() - 1].groups
    groups.indices().forall(i => {
      val before = orderedBy(records.slice(0, records.length() - 1)).union(verticesOf(groups.slice(0, i)))
      groups[i].forall(v => and {
        world.certified.contains(v),
        not(before.contains(v)),
        v._1 > cutoff(round),
        v._1 <= cutoff(round) + LANES or world.parents.get(v).subseteq(before.union(groups[i])),
      })
    })
  }

  // ---- States that must be reachable ----

  val directHereIndirectThere = nodes[0].decision.direct.intersect(nodes[1].decision.indirect) != Set()
  val slotSkipped = nodes[0].decision.skipped != Set()
  val lastRoundOrdered = nodes[0].decision.direct != Set() and round == ROUNDS - LANES
  val weakExcluded = round > 0 and {
    val last = nodes[0].memory[min(round, WINDOW) - 1]
    last.weak.intersect(last.excluded) != Set()
  }
  val faultRepeated = round > WINDOW and nodes[0].memory[WINDOW - 1].earlier.foldl(false, (found, f) =>
    found or f.skipped != Set())
  val vertexCollected = round > GC_DEPTH and round <= WINDOW and
    not(world.certified.ofRound(round - GC_DEPTH).subseteq(orderedBy(nodes[0].memory)))
}
