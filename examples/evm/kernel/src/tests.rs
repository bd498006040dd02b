mod exits;
mod funds;

use crate::host::{Host, HostStorage};
use crate::setup::UNBACKED_PATH;
use crate::{MESSAGES_PER_RUN, clock, micheline, run};
use alloy_primitives::{Address, U256, hex, keccak256};
use alloy_rlp::Decodable;
use evm_chain::block::{Block, Head};
use evm_chain::config::{Config, GAS_PER_SECOND, NOTICE_SECONDS};
use evm_chain::fees::{Fees, Version};
use evm_chain::forced;
use evm_chain::message::{self, TICK};
use evm_chain::settings::Settings;
use evm_chain::storage::{Account, HEAD_PATH, Key, Storage, block_path};
use evm_chain::testing::*;
use evm_chain::withdrawal::WEI_PER_MUTEZ;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

const ROLLUP: [u8; 20] = [0x55; 20];
const ADMIN: u8 = 0xbb;
const CAROL: Address = Address::repeat_byte(3);

/// Tezos' machine, in memory.
#[derive(Default)]
struct Machine {
    values: RefCell<BTreeMap<String, Vec<u8>>>,
    inbox: RefCell<VecDeque<Vec<u8>>>,
    outbox: RefCell<Vec<Vec<u8>>>,
    reboots_left: Cell<u32>,
    wants_reboot: Cell<bool>,
    installed: Cell<Option<[u8; 33]>>,
    /// It stops the next run after this many changes of the storage and the outbox.
    changes_left: Cell<Option<u32>>,
}

impl Host for Machine {
    fn next_message(&self) -> Option<Vec<u8>> {
        self.inbox.borrow_mut().pop_front()
    }

    fn read(&self, path: &str) -> Option<Vec<u8>> {
        self.values.borrow().get(path).cloned()
    }

    fn size(&self, path: &str) -> Option<usize> {
        self.values.borrow().get(path).map(Vec::len)
    }

    fn has(&self, path: &str) -> bool {
        self.values.borrow().keys().any(|key| key == path || key.starts_with(&format!("{path}/")))
    }

    fn write(&self, path: &str, offset: usize, bytes: &[u8]) {
        for (chunk, offset) in bytes.chunks(2048).zip((offset..).step_by(2048)) {
            self.count_change();
            let mut values = self.values.borrow_mut();
            let value = values.entry(path.into()).or_default();
            value.splice(offset..value.len().min(offset + chunk.len()), chunk.iter().copied());
        }
    }

    fn delete(&self, path: &str) {
        self.count_change();
        self.values.borrow_mut().remove(path);
    }

    fn send_to_l1(&self, message: &[u8]) -> bool {
        self.count_change();
        let has_room = self.outbox.borrow().len() < 100;
        self.outbox.borrow_mut().extend(has_room.then(|| message.to_vec()));
        has_room
    }

    fn ask_for_reboot(&self) -> bool {
        self.wants_reboot.set(self.reboots_left.get() > 0);
        self.wants_reboot.get()
    }

    fn rollup_address(&self) -> [u8; 20] {
        ROLLUP
    }

    fn install_kernel(&self, root: &[u8; 33]) -> Result<(), &'static str> {
        self.installed.set(Some(*root));
        Ok(())
    }

    fn debug(&self, _: &str) {}
}

impl Machine {
    fn new() -> Self {
        Self { values: setup().into(), reboots_left: 1000.into(), ..Self::default() }
    }

    /// A run that is stopped can have counted its work.
    fn values_but_clock(&self) -> BTreeMap<String, Vec<u8>> {
        self.values.borrow().clone().into_iter().filter(|(path, _)| path != clock::PATH).collect()
    }

    fn count_change(&self) {
        if let Some(left) = self.changes_left.take() {
            self.changes_left.set(Some(left.checked_sub(1).unwrap_or_else(|| resume_unwind(Box::new(())))));
        }
    }

    /// Returns the level's outbox.
    fn level(&self, seconds: i64, messages: impl IntoIterator<Item = Vec<u8>>) -> Vec<Vec<u8>> {
        let info = [&[0, 3], &seconds.to_be_bytes()[..], &[0; 32]].concat();
        *self.inbox.borrow_mut() = [vec![0, 1], info].into_iter().chain(messages).chain([vec![0, 2]]).collect();
        run(self).unwrap();
        self.changes_left.set(None);
        while self.wants_reboot.take() {
            self.reboots_left.set(self.reboots_left.get() - 1);
            run(self).unwrap();
        }
        self.outbox.take()
    }

    fn head(&self) -> Head {
        self.read(HEAD_PATH).map_or(Chain::default().head, |bytes| Head::decode(&mut &bytes[..]).unwrap())
    }

    fn block(&self, number: u64) -> Block {
        alloy_rlp::decode_exact(self.read(&block_path(number)).unwrap()).unwrap()
    }

    fn account(&self, address: Address) -> Account {
        Account::from_value(&HostStorage(self).read(Key::Account(address)).unwrap())
    }
}

fn external(message: impl AsRef<[u8]>) -> Vec<u8> {
    [&[1], message.as_ref()].concat()
}

fn transfer(parameter: &str, sender: u8, rollup: [u8; 20]) -> Vec<u8> {
    [&[0, 0], &hex::decode(parameter).unwrap()[..], &[sender; 20], &[0; 21], &rollup].concat()
}

/// Of 100 mutez for Carol.
fn deposit(ticketer: &str, rollup: [u8; 20]) -> Vec<u8> {
    let (receiver, ticketer) = (hex::encode(CAROL), ticketer.repeat(20));
    transfer(&format!("050507070a00000014{receiver}07070a0000001601{ticketer}000707030b00a401"), 0xaa, rollup)
}

fn heaviest(nonce: u64) -> Vec<u8> {
    external(ALICE.sign(burn(nonce, 1 << 24)))
}

#[test]
fn a_level_makes_a_block_only_if_it_has_content() {
    let machine = Machine::new();
    machine.level(100, [external("junk"), external(""), external([0x72]), vec![0], vec![0, 3], vec![]]);
    assert_eq!(*machine.values.borrow(), setup());

    machine.level(100, [external(ALICE.sign(call(0, CAROL, 1, b"")))]);
    machine.level(90, [external([TICK])]);
    assert_eq!(machine.block(1).transactions.len(), 1);
    assert_eq!(machine.head().header.parent_hash, machine.block(1).header.hash_slow());
    assert_eq!(machine.head().header.timestamp, 100);
}

#[test]
fn only_the_ticketers_tickets_for_this_rollup_are_deposits() {
    let machine = Machine::new();
    machine.level(1, [deposit("aa", ROLLUP), deposit("cc", ROLLUP), deposit("aa", [0; 20]), deposit("aa", ROLLUP)]);
    assert_eq!(machine.account(CAROL).balance, U256::from(200) * WEI_PER_MUTEZ);
    let listed: Vec<_> = machine.block(1).deposits.iter().map(|each| (each.index, each.amount)).collect();
    assert_eq!(listed, [(0, 100_000), (1, 100_000)]);
}

#[test]
fn a_returned_ticket_credits_nobody() {
    let machine = Machine::new();
    let parameter = format!("050507070a0000000007070a0000001601{}000707030b00a401", "aa".repeat(20));
    machine.level(1, [transfer(&parameter, 0xaa, ROLLUP)]);
    assert_eq!(*machine.values.borrow(), setup());
}

fn order(sender: u8, bytes: &[u8]) -> Vec<u8> {
    transfer(&format!("05080a{:08x}{}", bytes.len(), hex::encode(bytes)), sender, ROLLUP)
}

#[test]
fn only_the_admin_upgrades_and_only_after_the_notice() {
    const DAY: i64 = 24 * 3600;
    // After an announcement at the time 0, the kernel notes its queue, installs, or else lets it lapse.
    const READ: i64 = NOTICE_SECONDS as i64 + 4 * DAY;
    const DUE: i64 = READ + 29 * DAY;
    const LAPSED: i64 = NOTICE_SECONDS as i64 + 42 * DAY;
    let installed_after = |orders: &[(i64, &Vec<u8>)], levels: &[i64]| {
        let machine = Machine::new();
        for (seconds, message) in orders {
            machine.level(*seconds, [message.to_vec()]);
        }
        for seconds in levels {
            machine.level(*seconds, [order(ADMIN, &[0])]);
        }
        machine.installed.get().map(|root| root[0])
    };
    let (first, second, tick) = (&order(ADMIN, &[7; 33]), &order(ADMIN, &[8; 33]), &external([TICK]));

    assert_eq!(installed_after(&[(0, first)], &[READ, DUE]), Some(7));
    assert_eq!(installed_after(&[(0, first)], &[READ, DUE - 1]), None);
    assert_eq!(installed_after(&[(0, first)], &[READ - 1, DUE]), None);
    assert_eq!(installed_after(&[(0, first)], &[READ, LAPSED - 1]), Some(7));
    assert_eq!(installed_after(&[(0, first)], &[READ, LAPSED, LAPSED + DUE]), None);
    assert_eq!(installed_after(&[(0, &order(0xaa, &[7; 33]))], &[READ, DUE]), None);
    assert_eq!(installed_after(&[(0, first), (1, &order(ADMIN, b""))], &[READ, DUE]), None);
    assert_eq!(installed_after(&[(0, first), (1, &order(0xaa, b""))], &[READ, DUE]), Some(7));
    assert_eq!(installed_after(&[(0, first), (1, second)], &[READ, DUE]), None);
    assert_eq!(installed_after(&[(0, first), (READ, second)], &[2 * READ, READ + DUE - 1]), None);
    assert_eq!(installed_after(&[(0, first), (READ, second)], &[2 * READ, READ + DUE]), Some(8));
    // A message that has waited on L1 has an old time.
    assert_eq!(installed_after(&[(100, tick), (5, first)], &[99 + READ, 99 + DUE]), None);
}

#[test]
fn only_a_transfer_to_this_rollup_begins_the_last_wait_and_installs() {
    const DAY: i64 = 24 * 3600;
    const READ: i64 = NOTICE_SECONDS as i64 + 4 * DAY;
    let installs = |first: &Vec<u8>, second: &Vec<u8>| {
        let machine = Machine::new();
        machine.level(0, [order(ADMIN, &[7; 33])]);
        machine.level(READ, [first.clone()]);
        machine.level(READ + 30 * DAY, [second.clone()]);
        machine.installed.get().is_some()
    };
    let own = &deposit("aa", ROLLUP);
    assert!(installs(own, own) && installs(&order(0xaa, b"junk"), &order(ADMIN, &[0])));
    for other in [&external([TICK]), &deposit("aa", [0; 20]), &external(own), &order(ADMIN, b"")] {
        assert!(!installs(other, own) && !installs(own, other));
    }
}

#[test]
fn a_chain_starts_with_nothing_that_deposits_do_not_back() {
    let start = |planted: Option<&str>, ticketer: u8, is_unbacked: bool| {
        let machine = Machine::new();
        let is_kept = |path: &str| path.starts_with("/evm/config/") && (is_unbacked || path != UNBACKED_PATH);
        machine.values.borrow_mut().retain(|path, _| is_kept(path));
        machine.write("/evm/config/ticketer", 0, &[ticketer; 20]);
        planted.inspect(|path| machine.write(path, 0, &[1; 32]));
        machine.inbox.borrow_mut().push_back(deposit(&hex::encode([ticketer]), ROLLUP));
        let started = run(&machine).and_then(|()| run(&machine));
        assert_eq!(machine.has(HEAD_PATH), started.is_ok());
        started
    };
    let (account, slot) = (Key::Account(CAROL).path(), Key::Slot(CAROL, Default::default()).path());
    assert_eq!(start(None, 0xcc, false), Ok(()));
    for path in [&account[..], &slot[..], "/evm/code/00", "/evm/hashes/1", "/evm/outbox/queue"] {
        assert!(start(Some(path), 0xaa, false).unwrap_err().ends_with("no deposit backs that"), "{path}");
    }
    assert_eq!(start(Some(&account), 0xaa, true), Ok(()));
    assert!(start(Some(&account), 0xcc, true).unwrap_err().ends_with("not with a real bridge"));
}

#[test]
fn the_rules_of_a_setup_file_allow_what_the_kernel_takes() {
    let rules: Vec<Vec<_>> = include_str!("setup.rules").lines().map(|line| line.split(' ').collect()).collect();
    for path in Config::PATHS {
        let rule = rules.iter().find(|rule| rule[0] == path).unwrap();
        let takes = |value: Option<Vec<u8>>| {
            Config::parse(Config::PATHS.map(|each| if each == path { value.clone() } else { setup().remove(each) }))
                .is_ok()
        };
        let takes_bound = |bound: i128| match rule[1] {
            "bytes" => takes(Some(vec![1; bound as usize])),
            _ => u64::try_from(bound).is_ok_and(|number| takes(Some(number.to_be_bytes().to_vec()))),
        };
        let [least, most] = [rule[2], rule[3]].map(|bound| bound.parse::<i128>().unwrap());
        assert!(takes_bound(least) && takes_bound(most) && !takes_bound(most + 1), "{path}");
        assert_eq!(takes(None), rule[4] == "optional", "{path}");
    }
}

#[test]
fn only_the_admin_changes_the_settings_and_only_within_their_bounds() {
    let machine = Machine::new();
    let wanted = Settings { base_fee: 2_000_000_000, ..Chain::default().config.settings };
    let beyond = [
        Settings { base_fee: 100_000_000_001, ..wanted },
        Settings { base_fee: 0, ..wanted },
        Settings { byte_fee: 10_000_000_000_001, ..wanted },
        Settings { withdrawal_fee: 1_000_001, ..wanted },
        Settings { gas_per_second: 999_999, ..wanted },
        Settings { bytes_per_second: 0, ..wanted },
        Settings { state_bytes_per_second: 9999, ..wanted },
    ];
    machine.level(1, beyond.map(|settings| order(ADMIN, &settings.to_word()[..])));
    machine.level(2, [order(0xaa, &wanted.to_word()[..])]);
    assert_eq!(*machine.values.borrow(), setup());

    machine.level(3, [order(ADMIN, &wanted.to_word()[..])]);
    machine.level(4, [external([TICK])]);
    assert_eq!(machine.block(2).header.base_fee_per_gas, Some(wanted.base_fee));
}

#[test]
fn it_continues_a_chain_of_each_version() {
    for (version, expected, rate) in [
        (Version::One, [2, 2, 2], GAS_PER_SECOND),
        (Version::Two, [1, 2, 2], 15_000_000),
        (Version::Three, [1, 1, 2], GAS_PER_SECOND),
    ] {
        let mut old = Chain { version, ..Chain::default() };
        old.make_block(&[ALICE.sign(call(0, CAROL, 1, b""))]);
        let machine = Machine { values: old.values.into(), ..Machine::new() };
        machine.level(1, [external(ALICE.sign(call(1, CAROL, 1, b"")))]);
        machine.level(2, [external([TICK])]);
        let header = machine.block(2).header;
        assert_eq!((machine.account(CAROL).balance, Version::of(&header)), (U256::from(2), Version::Four));
        assert_eq!(Fees::recorded(&header, &old.config).settings.gas_per_second, rate);
        let firsts = Version::PATHS.map(|(_, path)| machine.read(path).unwrap());
        assert_eq!(firsts, expected.map(u64::to_be_bytes));
    }
}

/// Version 3 let the time drain the backlog, and left the queue.
#[test]
fn the_waiting_withdrawals_of_version_3_leave_before_another_kernel() {
    let mut old = Chain { version: Version::Three, ..Chain::default() };
    old.values.insert(Key::Account(ALICE.address()).path(), vec![1]);
    let requests = (0..250).map(|nonce| {
        let mut transaction = withdraw(nonce, 1, RECEIVER);
        transaction.gas_limit = 1 << 49;
        ALICE.sign(transaction)
    });
    let block = old.make_block(&requests.collect::<Vec<_>>()).block;
    old.seconds = 1000;
    old.make_block(&[]);
    let machine = Machine { values: old.values.into(), ..Machine::new() };
    crate::outbox::add(&machine, &[0xaa; 20].into(), &block);
    machine.write("/evm/config/upgrade_notice", 0, &[0]);

    let mut sent = machine.level(1000, [order(ADMIN, &[7; 33])]);
    sent.extend(machine.level(2000, []));
    assert_eq!((sent.len(), machine.installed.get()), (200, None));
    sent.extend(machine.level(3000, []));
    let expected: Vec<_> = (1..=250).map(|n| micheline::withdrawal(&[0xaa; 20].into(), n, RECEIVER, 1)).collect();
    assert_eq!((sent, machine.installed.get()), (expected, Some([7; 33])));
}

#[test]
fn a_deposit_pays_for_a_forced_exit() {
    let machine = Machine::new();
    let mut exit = withdraw(0, 7, RECEIVER);
    exit.max_fee_per_gas = 0;
    let (raw, ticketer) = (ALICE.sign(exit), "aa".repeat(20));
    let receiver = hex::encode(forced::fee_address(keccak256(&raw)));
    let fee = format!("050507070a00000014{receiver}07070a0000001601{ticketer}000707030b0080897a");
    machine.level(1, [external(forcing(&raw)), external(&raw)]);
    assert_eq!(*machine.values.borrow(), setup());
    machine.level(2, [transfer(&fee, 0xaa, ROLLUP)]);
    assert_eq!(
        machine.level(3, [external(forcing(&raw))]),
        [micheline::withdrawal(&[0xaa; 20].into(), 1, RECEIVER, 7)]
    );
}

#[test]
fn a_full_block_drops_no_transaction() {
    let machine = Machine::new();
    let junk = vec![external("junk"); MESSAGES_PER_RUN];
    machine.level(77, junk.into_iter().chain((0..3).map(heaviest)));
    assert_eq!(machine.account(ALICE.address()).nonce, 3);
    assert_eq!((machine.head().header.number, machine.head().header.timestamp), (4, 77));
}

#[test]
fn the_last_run_of_a_level_still_takes_deposits() {
    let machine = Machine::new();
    machine.reboots_left.set(1);
    machine.level(1, (0..3).map(heaviest).chain([deposit("aa", ROLLUP)]));
    assert_eq!(machine.account(ALICE.address()).nonce, 2);
    assert_eq!(machine.account(CAROL).balance, U256::from(100) * WEI_PER_MUTEZ);
}

#[test]
fn the_parts_of_a_transaction_can_span_levels() {
    let machine = Machine::new();
    let parts: Vec<_> = message::split(&ALICE.sign(call(0, CAROL, 1, &[0; 20_000]))).iter().map(external).collect();
    machine.level(1, parts[..2].iter().chain(&parts[..3]).cloned());
    machine.level(2, parts[3..].to_vec());
    assert_eq!(machine.account(CAROL).balance, U256::ONE);

    machine.level(3, [parts[0].clone()].into_iter().chain(vec![parts[1].clone(); 40]));
    assert_eq!(machine.read("/evm/parts"), None);
}

#[test]
fn withdrawals_leave_in_order_and_no_faster_than_l1_takes_them() {
    let machine = Machine::new();
    machine.write(&Key::Account(ALICE.address()).path(), 0, &[1]);
    let request = |nonce| {
        let mut transaction = withdraw(nonce, nonce + 1, RECEIVER);
        transaction.gas_limit = 1 << 49;
        external(ALICE.sign(transaction))
    };
    let outboxes = [
        machine.level(1, (0..230).map(request)),
        machine.level(1, [external([TICK])]),
        machine.level(3, [request(230)]),
        machine.level(99, [external([TICK])]),
        machine.level(101, [external([TICK])]),
    ];
    assert_eq!(outboxes.each_ref().map(Vec::len), [100, 0, 20, 100, 11]);
    let expected: Vec<_> = (1..=231).map(|n| micheline::withdrawal(&[0xaa; 20].into(), n, RECEIVER, n)).collect();
    assert_eq!(outboxes.concat(), expected);
    assert!(machine.level(200, [external([TICK])]).is_empty());
}

#[test]
fn a_resent_withdrawal_is_the_same_message() {
    let machine = Machine::new();
    let requests = [withdraw(0, 7, RECEIVER), withdraw(1, 9_000_000, "tz2BFTyPeYRzxd5aiBchbXN3WCZhx7BqbMBq")];
    let sent = machine.level(1, requests.map(|each| external(ALICE.sign(each))));
    let resent = machine.level(2, [resend(0, 2), resend(1, 1)].map(|each| external(BOB.sign(each))));
    assert_eq!(resent, [sent[1].clone(), sent[0].clone()]);
}

#[test]
fn a_stopped_run_leaves_its_whole_block_or_nothing() {
    let transactions = [withdraw(0, 1, RECEIVER), call(1, CAROL, 5, &[0; 3000]), withdraw(2, 2, RECEIVER)];
    let messages = transactions.map(|each| external(ALICE.sign(each)));
    let whole = Machine::new();
    let paid = whole.level(1, messages.clone());
    assert_eq!(paid.len(), 2);

    let mut completed = 0;
    for changes in 0.. {
        let machine = Machine::new();
        machine.changes_left.set(Some(changes));
        if catch_unwind(AssertUnwindSafe(|| machine.level(1, messages.clone()))).is_ok() {
            break;
        }
        let outbox = machine.level(2, []);
        if machine.values.borrow().contains_key(&block_path(1)) {
            let (values, expected) = (machine.values_but_clock(), whole.values_but_clock());
            assert_eq!((values, &outbox), (expected, &paid), "after {changes} changes");
            completed += 1;
        } else {
            assert_eq!((machine.values_but_clock(), outbox), (setup(), vec![]), "after {changes} changes");
        }
    }
    assert!(completed > 0);
}

#[test]
fn the_oldest_blocks_make_room_once_a_gateway_has_had_the_time_to_read_them() {
    let machine = Machine::new();
    machine.write("/evm/config/stored_bytes", 0, &1600u16.to_be_bytes());
    for _ in 0..9 {
        machine.level(1, [external([TICK])]);
    }
    assert_eq!(machine.head().oldest_stored, 1);
    machine.level(2, [external([TICK])]);
    let stored: Vec<_> = (0..=10).filter_map(|number| machine.size(&block_path(number))).collect();
    assert_eq!((stored.len(), machine.head().oldest_stored), (3, 8));
    assert_eq!(machine.head().stored_bytes, stored.iter().sum::<usize>() as u64);
}
