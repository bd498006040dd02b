//! The methods that the explorer Otterscan needs.

use super::caller::Budget;
use super::json::View;
use super::trace::{self, Replay};
use super::{Answer, Args, Caller, blocks};
use crate::clients::Work;
use crate::error::{Code, Result};
use crate::history::Snapshot;
use alloy_consensus::Transaction as _;
use alloy_eips::BlockId;
use alloy_primitives::{Address, Bytes, U64, U256};
use alloy_rpc_types_trace::otterscan::{BlockDetails, ContractCreator, OperationType, TraceEntry};
use evm_chain::block::Block;
use evm_chain::storage::{Account, Key};
use revm_inspectors::otterscan::InternalOperationsInspector;
use revm_inspectors::tracing::types::{CallKind, CallTraceNode};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

pub const API_LEVEL: u8 = 8;

/// Otterscan asks for 25.
const PAGE_SIZE_MAX: usize = 100;
const SEARCH_BYTES: usize = 512 << 20;
const SEARCH_TIMEOUT: Duration = Duration::from_secs(10);

/// Otterscan also sends a block's number as a JSON number.
fn block_id(args: &Args, index: usize) -> Result<BlockId> {
    args.required::<u64>(index).map(BlockId::number).or_else(|_| Ok(args.optional(index)?.unwrap_or_default()))
}

fn number(args: &Args, index: usize) -> Result<u64> {
    Ok(args.required::<U64>(index)?.to())
}

fn page_size(args: &Args) -> Result<usize> {
    let size = usize::try_from(number(args, 2)?).ok().filter(|size| *size <= PAGE_SIZE_MAX);
    size.ok_or_else(|| Code::InvalidParams.error(format!("invalid argument 2: expected at most {PAGE_SIZE_MAX}")))
}

pub async fn header(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    blocks::answer_about(caller, block_id(&args, 0)?, |caller, view| caller.answer(view.header())).await
}

pub async fn has_code(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let state = blocks::state(caller, Some(block_id(&args, 1)?)).await?;
    caller.answer(caller.read(state.account(args.required(0)?)).await?.code_hash.is_some())
}

pub async fn block_details(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    blocks::answer_about(caller, block_id(&args, 0)?, |caller, view| {
        let transactions = view.block.transactions.iter();
        let fees =
            transactions.map(|each| U256::from(view.block.gas_price(&each.envelope())) * U256::from(each.gas_used));
        caller.answer(BlockDetails::new(view.block(false), Default::default(), fees.sum()))
    })
    .await
}

/// A transaction and its receipt for a list, which shows only the selector and no logs.
fn row(view: View, index: usize) -> (Value, Value) {
    let (mut transaction, mut receipt) = (json!(view.transaction(index)), json!(view.receipt_without_logs(index)));
    transaction["input"] = format!("{:.10}", transaction["input"].as_str().unwrap_or_default()).into();
    receipt["timestamp"] = view.block.header.timestamp.into();
    (transaction, receipt)
}

/// Page 0 has the block's last transactions.
pub async fn block_transactions(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let (page, size) = (number(&args, 1)? as usize, page_size(&args)?);
    blocks::answer_about(caller, block_id(&args, 0)?, move |caller, view| {
        let count = view.block.transactions.len();
        let end = count.saturating_sub(page.saturating_mul(size));
        let (transactions, receipts): (Vec<_>, Vec<_>) = (end.saturating_sub(size)..end).map(|n| row(view, n)).unzip();
        let mut block = json!(view.block(false));
        (block["transactions"], block["transactionCount"]) = (transactions.into(), count.into());
        caller.answer(json!({"fullblock": block, "receipts": receipts}))
    })
    .await
}

/// A page has whole blocks, the newest first. Block 0 stands for the end of the history at which the search begins.
pub async fn search(caller: &Arc<Caller>, args: Args<'_>, is_backwards: bool) -> Result<Answer> {
    let (address, from, size): (Address, _, _) = (args.required(0)?, number(&args, 1)?, page_size(&args)?);
    let answered = caller.spawn(Work::Job, move |caller| {
        let (snapshot, budget) =
            (caller.gateway.history.snapshot()?, Budget::new(caller, SEARCH_TIMEOUT, SEARCH_BYTES));
        let mut next =
            snapshot.next_block_of(address, if is_backwards && from == 0 { u64::MAX } else { from }, is_backwards)?;
        let mut rows = vec![];
        while let Some(number) = next.filter(|_| rows.len() < size) {
            budget.spend(snapshot.header_and_size(number)?.1)?;
            let block = snapshot.block(number)?;
            let (view, transactions) = (View::new(&block), block.transactions.iter().enumerate());
            let found = transactions.rev().filter(|(_, each)| crate::history::addresses(each).any(|it| it == address));
            let at = if is_backwards { rows.len() } else { 0 };
            rows.splice(at..at, found.map(|(index, _)| row(view, index)));
            next = snapshot.next_block_of(address, number, is_backwards)?;
        }
        let (first, last) = if is_backwards { (from == 0, next.is_none()) } else { (next.is_none(), from == 0) };
        let (transactions, receipts): (Vec<_>, Vec<_>) = rows.into_iter().unzip();
        caller.answer(json!({"txs": transactions, "receipts": receipts, "firstPage": first, "lastPage": last}))
    });
    answered.await
}

/// The first block after which the account has a property that it never loses, if the history has that block.
fn first_block(snapshot: &Snapshot, address: Address, has: impl Fn(Account) -> bool) -> Result<Option<Block>> {
    let holds = |number| -> Result<bool> {
        let value = snapshot.last_change(Key::Account(address), 0..=number)?;
        Ok(value.is_some_and(|value| has(Account::from_value(&value))))
    };
    let (mut low, mut high) = (0, snapshot.newest + 1);
    while low < high {
        let middle = low.midpoint(high);
        if holds(middle)? { high = middle } else { low = middle + 1 }
    }
    (snapshot.oldest..=snapshot.newest).contains(&low).then(|| snapshot.block(low)).transpose()
}

pub async fn by_sender_and_nonce(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let (sender, nonce) = (args.required(0)?, number(&args, 1)?);
    let answered = caller.spawn(Work::Block, move |caller| {
        let block = first_block(&caller.gateway.history.snapshot()?, sender, |account| account.nonce > nonce)?;
        let mut transactions = block.iter().flat_map(|block| &block.transactions);
        let found = transactions.find(|each| each.sender == sender && each.envelope().nonce() == nonce);
        caller.answer(found.map(|each| each.hash()))
    });
    answered.await
}

pub async fn contract_creator(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let address = args.required(0)?;
    let answered = caller.spawn(Work::Job, move |caller| {
        let block = first_block(&caller.gateway.history.snapshot()?, address, |account| account.code_hash.is_some())?;
        let Some(block) = block.filter(|block| !block.transactions.is_empty()) else { return caller.answer(()) };
        Replay::of(caller, &block, |replay| {
            for executed in &block.transactions {
                let mut inspector = InternalOperationsInspector::default();
                let accounts = replay.next(|subject| subject.inspect(&mut inspector))?.accounts;
                if accounts.get(&address).is_some_and(|account| account.is_created() && !account.is_selfdestructed()) {
                    let creation = inspector.operations().iter().rfind(|operation| {
                        operation.to == address
                            && matches!(operation.r#type, OperationType::OpCreate | OperationType::OpCreate2)
                    });
                    let creator = creation.map_or(executed.sender, |creation| creation.from);
                    return caller.answer(ContractCreator { hash: executed.hash(), creator });
                }
            }
            caller.answer(())
        })
    });
    answered.await
}

pub async fn internal_operations(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    trace::replay(caller, args.required(0)?, |caller, replay| {
        let mut inspector = InternalOperationsInspector::default();
        replay.next(|subject| subject.inspect(&mut inspector))?;
        caller.answer(inspector.operations())
    })
    .await
}

pub async fn transaction_error(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    trace::replay(caller, args.required(0)?, |caller, replay| {
        let result = replay.next(|subject| subject.run())?.result;
        caller.answer(if result.is_success() { Bytes::new() } else { result.into_output().unwrap_or_default() })
    })
    .await
}

pub async fn trace(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    trace::replay(caller, args.required(0)?, |caller, replay| {
        let (inspector, _) = replay.next(|subject| subject.calls(&Default::default()))?;
        let mut entries = vec![];
        list_calls(inspector.traces().nodes(), 0, &mut entries);
        caller.answer(entries)
    })
    .await
}

fn list_calls(nodes: &[CallTraceNode], index: usize, entries: &mut Vec<TraceEntry>) {
    let CallTraceNode { trace, children, .. } = &nodes[index];
    let depth = trace.depth as u32;
    entries.push(TraceEntry {
        r#type: trace.kind.to_string(),
        depth,
        from: trace.caller,
        to: trace.address,
        value: (!matches!(trace.kind, CallKind::StaticCall | CallKind::DelegateCall)).then_some(trace.value),
        input: trace.data.clone(),
        output: trace.output.clone(),
    });
    children.iter().for_each(|child| list_calls(nodes, *child, entries));
    if let Some((from, to)) = trace.selfdestruct_address.zip(trace.selfdestruct_refund_target) {
        let (value, input, output) = (trace.selfdestruct_transferred_value, Bytes::new(), Bytes::new());
        entries.push(TraceEntry { r#type: "SELFDESTRUCT".into(), depth: depth + 1, from, to, value, input, output });
    }
}
