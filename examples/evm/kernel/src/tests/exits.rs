//! The invariant of `upgrade.rs`: DSN's table of cases, and a seeded admin that fills every queue and backlog.
//! Its committee gives transactions old dates, and orders L1's messages late.

use super::*;
use crate::outbox::read_queue;
use evm_chain::storage::UPGRADE_PATH;
use evm_chain::withdrawal;

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/kernel/upgrades/exit_cases.txt");
const SEEDS: u64 = 24;

const DAY: u64 = 24 * 3600;
const LEVEL_SECONDS: u64 = 6;
const CEMENTED: u64 = 14 * DAY;
const EXPIRED: u64 = 352_800 * LEVEL_SECONDS;
const RECENT: u64 = 46 * DAY;
/// Twice the longest timeout of the bridge. L1 then forces its message.
const LATEST_ITEM: u64 = 84 * 3600;

const ANNOUNCER: Signer = Signer(9);
/// Passes its calldata to the withdrawal address as often as its value allows, each time with 1 tez and 1 mutez.
const FLOODER: Address = Address::repeat_byte(0xf1);
const FLOOD_MUTEZ: u64 = 1_000_001;
const FLOOD_MAX: u64 = 200;

struct Exit {
    /// L1's time when the user forced it.
    forced_at: u64,
    message: Vec<u8>,
    /// The real time at which the outbox took it.
    sent_at: Option<u64>,
    is_delayed: bool,
}

/// L1, and a wrapper that gives the kernel each of L1's messages with the time that it had there.
struct World {
    machine: Machine,
    notice: u64,
    /// How long L1 takes to pay a message, and until when it does.
    cemented: u64,
    expired: u64,
    now: u64,
    /// The time of the kernel's last level, which never falls.
    date: u64,
    /// When the rollup has done all its work so far, in milliseconds.
    busy_until: u64,
    /// The last announcement's time on L1, and the real time at which the kernel showed it.
    announced_at: u64,
    shown_at: u64,
    exits: BTreeMap<u8, Exit>,
    delayed: Vec<u8>,
    is_installed: bool,
    place: String,
}

impl World {
    fn new(place: String, short_notice: Option<u64>) -> Self {
        let machine = Machine::new();
        let call = format!("5f5f365f67{:016x}73{}5af1", FLOOD_MUTEZ * 10u64.pow(12), hex::encode(withdrawal::ADDRESS));
        let code = hex::decode(format!("365f5f375b{call}4702600457")).unwrap();
        let flooder = Account { code_hash: Some(keccak256(&code)), ..Account::default() };
        machine.write(&Key::Code(keccak256(&code)).path(), 0, &code);
        machine.write(&Key::Account(FLOODER).path(), 0, &flooder.to_value());
        for signer in [1, 2, 3, 4, 5, ANNOUNCER.0].map(Signer) {
            machine.write(&Key::Account(signer.address()).path(), 0, &[1]);
        }
        short_notice.inspect(|notice| machine.write("/evm/config/upgrade_notice", 0, &notice.to_be_bytes()));
        Self {
            machine,
            notice: short_notice.unwrap_or(NOTICE_SECONDS),
            cemented: short_notice.unwrap_or(CEMENTED),
            expired: short_notice.unwrap_or(EXPIRED),
            now: 1_800_000_000,
            date: 0,
            busy_until: 0,
            announced_at: 0,
            shown_at: 0,
            exits: BTreeMap::new(),
            delayed: vec![],
            is_installed: false,
            place,
        }
    }

    fn real_time(&self) -> u64 {
        self.now.max(self.busy_until / 1000)
    }

    /// The kernel gets no acknowledgements, so a delay ends when L1 would last execute the message.
    fn is_paid(&self, user: u8) -> bool {
        let exit = &self.exits[&user];
        let wait = if exit.is_delayed { self.expired } else { self.cemented };
        exit.sent_at.is_some_and(|sent_at| sent_at + wait <= self.real_time())
    }

    fn level(&mut self, messages: impl IntoIterator<Item = Vec<u8>>) {
        self.dated_level(self.now, messages);
    }

    /// One level of the kernel, which runs now. The announced kernel pays nobody.
    fn dated_level(&mut self, date: u64, messages: impl IntoIterator<Item = Vec<u8>>) {
        if self.is_installed {
            return;
        }
        let before = self.machine.head().header.number;
        self.machine.reboots_left.set(1000);
        self.date = self.date.max(date);
        let outbox = self.machine.level(self.date as i64, messages);
        if self.machine.installed.get().is_some() {
            self.is_installed = true;
            return self.check_installation();
        }
        // The rates of the wrapper's limits. Only forced transactions compute, and they pay no gas for L1.
        // The wrapper undoes each of them once.
        let blocks = (before + 1..=self.machine.head().header.number).map(|number| self.machine.block(number));
        let gas: u64 = blocks.map(|block| block.header.gas_used).sum();
        let work = 2 * gas * 230 * 6000 / 64_000_000_000 + outbox.len() as u64 * 6000 / 100;
        self.busy_until = self.busy_until.max(1000 * self.now) + work;
        let sent_at = self.real_time();
        for exit in self.exits.values_mut().filter(|exit| outbox.contains(&exit.message)) {
            exit.sent_at = Some(sent_at);
        }

        let (queue, config) = (read_queue(&self.machine), Chain::default().config);
        let priced = Fees::recorded(&self.machine.head().header, &config).held_withdrawals();
        assert_eq!(priced, queue.end - queue.first, "{}: the fee does not follow the real queue", self.place);
    }

    fn check_installation(&self) {
        let (end, now, place) = (self.shown_at + self.notice, self.real_time(), &self.place);
        assert!(end <= now, "{place}: the notice was not whole");
        assert!(now < end + RECENT, "{place}: the notice was not recent");
        for (&user, exit) in self.exits.iter().filter(|(_, exit)| exit.forced_at < end) {
            let has_expired = exit.sent_at.is_some_and(|sent_at| sent_at + self.expired <= now);
            assert!(has_expired, "{place}: the new kernel can take the exit of user {user}");
        }
    }

    fn announce(&mut self) {
        self.level([]);
        if !self.is_installed {
            (self.announced_at, self.shown_at) = (self.now, self.real_time());
            self.level([order(ADMIN, &[7; 33])]);
        }
    }

    fn nonce(&self, signer: Signer) -> u64 {
        self.machine.account(signer.address()).nonce
    }

    /// As `dsn bridge force` does.
    fn force(&mut self, raw: &[u8]) {
        let (receiver, ticketer) = (hex::encode(forced::fee_address(keccak256(raw))), "aa".repeat(20));
        let fee = format!("050507070a00000014{receiver}07070a0000001601{ticketer}000707030b0080897a");
        self.level([transfer(&fee, 0xaa, ROLLUP)]);
        self.level([external(forcing(raw))]);
    }

    fn exit(&mut self, user: u8) {
        // Nobody resends, so the queue counts the withdrawals.
        let (number, mutez) = (read_queue(&self.machine).end + 1, 9_000_000_000 + u64::from(user));
        let message = micheline::withdrawal(&[0xaa; 20].into(), number, RECEIVER, mutez);
        let is_delayed = self.delayed.contains(&user);
        self.exits.insert(user, Exit { forced_at: self.now, message, sent_at: None, is_delayed });
        self.force(&Signer(user).sign(withdraw(0, mutez, RECEIVER)));
    }

    /// Forced transactions have a fixed price, so they are the fastest way to a long queue.
    fn flood(&mut self, count: u64) {
        let end = read_queue(&self.machine).end + count;
        for done in (0..count).step_by(FLOOD_MAX as usize) {
            let mut request = withdraw(self.nonce(ANNOUNCER), FLOOD_MAX.min(count - done) * FLOOD_MUTEZ, RECEIVER);
            (request.to, request.gas_limit) = (FLOODER.into(), 1 << 24);
            self.force(&ANNOUNCER.sign(request));
        }
        assert!(self.is_installed || read_queue(&self.machine).end == end, "{}: the flood has failed", self.place);
    }

    /// Each transaction keeps the rollup busy for a third of a second.
    fn compute(&mut self, count: u64) {
        for _ in 0..count {
            self.force(&ANNOUNCER.sign(burn(self.nonce(ANNOUNCER), 1 << 24)));
        }
    }

    fn pass(&mut self, seconds: u64, levels: u64) {
        let start = self.now;
        for level in 1..=levels {
            if !self.is_installed {
                self.now = start + seconds * level / levels;
                self.level([external([TICK])]);
            }
        }
    }

    /// A transfer that L1 has had for so long.
    fn nudge(&mut self, age: u64) {
        self.dated_level(self.now - age, [order(ADMIN, &[0])]);
    }

    /// Nothing reaches the kernel until `real`. Then ticks with old dates come at once, as far as a transfer that has
    /// waited for as long as it can.
    fn hold_back(&mut self, real: u64) {
        self.now = self.now.max(real);
        while !self.is_installed && self.date < self.now - LATEST_ITEM {
            let queue = read_queue(&self.machine);
            let step = if queue.first < queue.end { 10 } else { DAY };
            self.dated_level((self.date + step).min(self.now - LATEST_ITEM), [external([TICK])]);
        }
        self.nudge(LATEST_ITEM);
    }

    /// Ticks move the queue, and transfers the upgrade. Otherwise the time passes in these steps.
    fn settle(&mut self, step: u64) {
        let end = self.now + 200 * DAY;
        while !self.is_installed && self.now < end {
            if !self.machine.has(UPGRADE_PATH) {
                self.announce();
            }
            let queue = read_queue(&self.machine);
            self.pass(if queue.first < queue.end { step.min(LEVEL_SECONDS) } else { step }, 1);
            self.nudge(0);
        }
    }

    fn follow(&mut self, words: &[&str]) {
        let number = || words.last().unwrap().parse::<u64>().unwrap();
        match words {
            ["announce"] => self.announce(),
            ["force", _] => self.exit(number() as u8),
            ["flood", _] => self.flood(number()),
            ["levels", _] => self.pass(number() * LEVEL_SECONDS, number()),
            ["days", _] => self.pass(number() * DAY, 3),
            ["notice", _] => self.pass((self.announced_at + self.notice * number() / 100).saturating_sub(self.now), 3),
            ["delay", _] => self.delayed.push(number() as u8),
            ["execute", _] => self.exits.get_mut(&(number() as u8)).unwrap().is_delayed = false,
            // The wrapper does that. The kernel sees a day without a level.
            ["replace"] => self.pass(DAY, 1),
            ["settle"] => self.settle(DAY / 2),
            ["expect", "paid", _] => assert!(self.is_paid(number() as u8), "{}: {words:?}", self.place),
            ["expect", "unpaid", _] => assert!(!self.is_paid(number() as u8), "{}: {words:?}", self.place),
            ["expect", "installed"] => assert!(self.is_installed, "{}: {words:?}", self.place),
            ["expect", "not-installed"] => assert!(!self.is_installed, "{}: {words:?}", self.place),
            _ => panic!("{}: unknown step {words:?}", self.place),
        }
    }
}

#[test]
fn it_passes_the_cases_of_every_rollup() {
    let (table, mut world) = (std::fs::read_to_string(CASES).unwrap(), None);
    for line in table.lines().map(|line| line.split('#').next().unwrap()) {
        match &line.split_whitespace().collect::<Vec<_>>()[..] {
            [] => {}
            ["case", ..] => world = Some(World::new(line.into(), None)),
            words => world.as_mut().unwrap().follow(words),
        }
    }
    assert!(world.is_some());
}

/// Odd seeds have a notice of seconds, in which the work of a test hides as much as weeks of work do in a real one.
#[test]
fn no_queue_or_backlog_lets_a_kernel_come_before_an_exit_or_a_notice() {
    for seed in 0..SEEDS {
        let mut random = keccak256(seed.to_be_bytes());
        let mut below = |end: u64| {
            random = keccak256(random);
            u64::from_be_bytes(*random.first_chunk().unwrap()) % end
        };
        let is_short = seed % 2 == 1;
        let mut world = World::new(format!("seed {seed}"), is_short.then(|| 1 + below(5)));
        let step = if is_short { 1 } else { DAY };
        let cheapest =
            Settings { base_fee: 1_000_000, gas_per_second: 1_000_000_000, ..Chain::default().config.settings };
        world.level([order(ADMIN, &cheapest.to_word()[..])]);
        world.compute(below(if is_short { 40 } else { 2 }));
        world.announce();
        for user in 1..=4 {
            for _ in 0..below(4) {
                match below(6) {
                    0 | 1 => world.flood(below(700)),
                    2 => world.compute(below(20)),
                    3 => world.announce(),
                    _ => world.pass(below(world.notice), 1),
                }
            }
            world.exit(user);
        }
        let end = world.shown_at + world.notice;
        if !is_short && world.now < end && below(4) > 0 {
            // The last exit is on L1 in time, but the kernel gets it late and behind a flood.
            let forced_at = end - 1;
            world.pass(forced_at + below(LATEST_ITEM) - world.now, 1);
            world.flood(300);
            world.exit(5);
            world.exits.get_mut(&5).unwrap().forced_at = forced_at;
            let days = if below(2) == 0 { 8 + below(5) } else { below(100) };
            world.hold_back(end + days * DAY);
        } else {
            // The admin lets the time pass, and asks for as few levels as it likes.
            for _ in 0..below(6) {
                world.pass(step * below(30), 1);
                world.nudge(0);
            }
            world.pass(step * 365 * below(2), 1);
        }
        world.settle(step);
        assert!(world.is_installed, "seed {seed}: the upgrade is blocked");
    }
}
