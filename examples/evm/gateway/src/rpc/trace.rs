//! The traces of a transaction, a block or a call, by revm's inspectors.

use super::call::{self, Overridden, Request};
use super::json::List;
use super::{Answer, Args, Caller, blocks};
use crate::clients::Work;
use crate::error::{Code, Result};
use crate::state::StateAt;
use alloy_consensus::Transaction as _;
use alloy_primitives::{Address, B256, Log, U256};
use alloy_rpc_types_trace::geth::{
    CallConfig, CallFrame, GethDebugTracingCallOptions, GethDebugTracingOptions, GethTrace, PreStateConfig,
    PreStateFrame, TraceResult,
};
use evm_chain::block::{Block, Executed};
use evm_chain::builder::Builder;
use evm_chain::config::Config;
use evm_chain::evm::{EvmContext, Job, Outcome};
use evm_chain::fees::Version;
use evm_chain::forced;
use evm_chain::transaction::Transaction;
use revm::context::result::{ExecutionResult, ResultAndState};
use revm::database::InMemoryDB;
use revm::interpreter::{CallInputs, CallOutcome, CreateInputs, CreateOutcome, InstructionResult, Interpreter};
use revm::{Database, Inspector};
use revm_inspectors::tracing::types::CallTraceNode;
use revm_inspectors::tracing::{TracingInspector, TracingInspectorConfig};
use std::cell::{Cell, RefCell};
use std::sync::Arc;

/// Of the inputs, outputs and logs of a trace. Twice as much hex fits an answer.
const TRACE_BYTES: usize = 12_000_000;

/// What a call or a log counts besides its data.
const ENTRY_BYTES: usize = 200;

/// A transaction that is about to run.
pub struct Subject<'a, 's>(pub Job<'a, 's>);

impl<'a, 's> Subject<'a, 's> {
    pub fn inspect(self, inspector: impl Inspector<EvmContext<'a, 's>>) -> Result<Outcome> {
        let mut limit = Limit(0);
        let inspectors = (&mut limit, inspector);
        let outcome = self.0.inspect(inspectors)?;
        if limit.0 > TRACE_BYTES {
            return Err(Code::LimitExceeded.error(format!("the trace has more than {TRACE_BYTES} bytes")));
        }
        Ok(outcome)
    }

    pub fn calls(self, config: &CallConfig) -> Result<(TracingInspector, ExecutionResult)> {
        let (gas_limit, sender) = (self.0.transaction.gas_limit, self.0.transaction.caller);
        let mut inspector = TracingInspector::new(TracingInspectorConfig::from_geth_call_config(config));
        let mut self_destructs = SelfDestructs::default();
        let result = self.inspect((&mut inspector, &mut self_destructs))?.result;
        for (index, contract, balance) in self_destructs.found {
            if let Some(CallTraceNode { trace, .. }) = inspector.traces_mut().nodes_mut().get_mut(index)
                && trace.selfdestruct_address.is_none()
            {
                (trace.selfdestruct_address, trace.selfdestruct_refund_target) = (Some(contract), Some(contract));
                trace.selfdestruct_transferred_value = Some(balance);
            }
        }
        // A transaction can also fail after its last call, for its extra gas or, in version 2, its withdrawals.
        if let (ExecutionResult::Revert { output, .. }, [CallTraceNode { trace, .. }, ..]) =
            (&result, &mut inspector.traces_mut().nodes_mut()[..])
        {
            (trace.success, trace.status, trace.output) = (false, Some(InstructionResult::Revert), output.clone());
        }
        inspector.set_transaction_gas_limit(gas_limit);
        inspector.set_transaction_caller(sender);
        Ok((inspector, result))
    }

    pub fn run(self) -> Result<Outcome> {
        Ok(self.0.run()?)
    }

    /// Also returns the accounts that it loaded, as they were before.
    fn touch(self) -> Result<(Outcome, InMemoryDB)> {
        let state = self.0.state;
        let outcome = Job { state: &mut *state, ..self.0 }.run()?;
        let mut before = InMemoryDB::default();
        for &address in outcome.accounts.keys() {
            let Some(mut info) = state.basic(address)? else { continue };
            if !info.is_empty_code_hash() {
                info.code = Some(state.code_by_hash(info.code_hash)?);
            }
            before.insert_account_info(address, info);
        }
        Ok((outcome, before))
    }
}

/// Counts what a trace records, and ends every frame once that is too much. A call can pass a megabyte for 100 gas.
struct Limit(usize);

impl<C> Inspector<C> for Limit {
    fn step(&mut self, interpreter: &mut Interpreter, _: &mut C) {
        if self.0 > TRACE_BYTES {
            interpreter.halt_oog();
        }
    }

    fn log(&mut self, _: &mut C, log: Log) {
        self.0 += ENTRY_BYTES + log.data.data.len();
    }

    fn call(&mut self, _: &mut C, inputs: &mut CallInputs) -> Option<CallOutcome> {
        self.0 += ENTRY_BYTES + inputs.input.len();
        None
    }

    fn call_end(&mut self, _: &mut C, _: &CallInputs, outcome: &mut CallOutcome) {
        self.0 += outcome.result.output.len();
    }

    fn create(&mut self, _: &mut C, inputs: &mut CreateInputs) -> Option<CreateOutcome> {
        self.0 += ENTRY_BYTES + inputs.init_code().len();
        None
    }

    fn create_end(&mut self, _: &mut C, _: &CreateInputs, outcome: &mut CreateOutcome) {
        self.0 += outcome.result.output.len();
    }
}

/// revm reports no `SELFDESTRUCT` of an existing contract to itself, because that changes nothing.
#[derive(Default)]
struct SelfDestructs {
    /// Frames count from 0 in the order in which they begin, like the nodes of a trace.
    begun: usize,
    open_calls: Vec<usize>,
    /// Each call that ended with one, its contract, and that contract's balance then.
    found: Vec<(usize, Address, U256)>,
}

impl<'a, 's> Inspector<EvmContext<'a, 's>> for SelfDestructs {
    fn call(&mut self, _: &mut EvmContext<'a, 's>, _: &mut CallInputs) -> Option<CallOutcome> {
        self.open_calls.push(self.begun);
        self.begun += 1;
        None
    }

    fn call_end(&mut self, context: &mut EvmContext<'a, 's>, inputs: &CallInputs, outcome: &mut CallOutcome) {
        if let Some(index) = self.open_calls.pop()
            && outcome.result.result == InstructionResult::SelfDestruct
            && let Some(account) = context.journaled_state.state.get(&inputs.target_address)
        {
            self.found.push((index, inputs.target_address, account.info.balance));
        }
    }

    fn create(&mut self, _: &mut EvmContext<'a, 's>, _: &mut CreateInputs) -> Option<CreateOutcome> {
        self.begun += 1;
        None
    }
}

/// Executes a block's transactions again, one after the other.
pub struct Replay<'a> {
    config: &'a Config,
    block: &'a Block,
    builder: Builder<'a>,
    remaining: &'a [Executed],
}

impl Replay<'_> {
    pub fn of<T>(caller: &Caller, block: &Block, job: impl FnOnce(&mut Replay) -> Result<T>) -> Result<T> {
        let gateway = &caller.gateway;
        let parent = gateway.history.snapshot()?.header(block.header.number.saturating_sub(1))?;
        if parent.hash_slow() != block.header.parent_hash {
            return Err(Code::Unavailable.error("hash is not currently canonical"));
        }
        Overridden::serve(caller, StateAt::new(gateway, parent.clone()), Default::default(), |storage| {
            let mut builder = Builder::new(storage, &gateway.config, &parent, Version::of(&block.header))?;
            builder.advance_time(block.header.timestamp);
            // Under DSN a block with transactions has no deposit.
            job(&mut Replay { config: &gateway.config, block, builder, remaining: &block.transactions })
        })
    }

    fn transaction(&self) -> Result<Transaction> {
        Ok(Transaction::decode(self.remaining[0].raw.clone(), self.config)?)
    }

    fn is_forced(&self) -> bool {
        forced::is_forced(self.block, self.remaining[0].hash())
    }

    /// Gives the next transaction to the job, and stays before it.
    pub fn peek<T>(&mut self, job: impl FnOnce(Subject) -> Result<T>) -> Result<T> {
        let transaction = self.transaction()?;
        if self.is_forced() {
            return job(Subject(self.builder.forced_job(&transaction)));
        }
        self.builder.try_out(&transaction, |next| job(Subject(next)))?
    }

    pub fn advance(&mut self) -> Result<()> {
        if self.is_forced() {
            self.builder.force(self.remaining[0].raw.clone())?;
        } else {
            self.builder.execute(self.transaction()?)?;
        }
        if self.builder.header().gas_used != self.remaining[0].cumulative_gas_used {
            return Err(Code::Internal.error("the block was made by a kernel with other rules than this gateway's"));
        }
        self.remaining = &self.remaining[1..];
        Ok(())
    }

    /// `peek` and `advance`, which checks that the job has seen the real execution.
    pub fn next<T>(&mut self, job: impl FnOnce(Subject) -> Result<T>) -> Result<T> {
        let result = self.peek(job)?;
        self.advance().map(|()| result)
    }
}

/// The job gets a replay whose next transaction has that hash.
pub async fn replay(
    caller: &Arc<Caller>,
    hash: B256,
    job: impl FnOnce(&Caller, &mut Replay) -> Result<Answer> + Send + 'static,
) -> Result<Answer> {
    let answered = caller.spawn(Work::Job, move |caller| {
        let snapshot = caller.gateway.history.snapshot()?;
        let (number, index) = snapshot.place(hash)?.ok_or_else(|| Code::Default.error("transaction not found"))?;
        Replay::of(caller, &snapshot.block(number)?, |replay| {
            (0..index).try_for_each(|_| replay.advance())?;
            job(caller, replay)
        })
    });
    answered.await
}

enum Tracer {
    Calls(CallConfig),
    Prestate(PreStateConfig),
}

impl Tracer {
    fn parse(options: GethDebugTracingOptions) -> Result<Self> {
        let tracer = match options.tracer.as_ref().map(|tracer| tracer.as_str()) {
            Some("callTracer") => options.tracer_config.into_call_config().map(Self::Calls),
            Some("prestateTracer") => options.tracer_config.into_pre_state_config().map(Self::Prestate),
            _ => return Err(Code::InvalidParams.error(r#"tracer: expected "callTracer" or "prestateTracer""#)),
        };
        tracer.map_err(|error| Code::InvalidParams.error(format!("tracerConfig: {:.300}", error.to_string())))
    }

    /// Traces the replay's next transaction, and goes on to the one after it.
    fn next(&self, replay: &mut Replay) -> Result<GethTrace> {
        let config = match self {
            Self::Calls(config) => {
                // As in geth, the first call has the transaction's gas limit, and its receipt's gas.
                let executed = &replay.remaining[0];
                let (gas, gas_used) = (U256::from(executed.envelope().gas_limit()), U256::from(executed.gas_used));
                let frame = replay.next(|subject| call_trace(subject, *config))?;
                return Ok(CallFrame { gas, gas_used, ..frame }.into());
            }
            Self::Prestate(config) => config,
        };
        let (mut outcome, mut before) = replay.peek(|subject| subject.touch())?;
        // The kernel also moves tez outside the EVM: the costs on L1, the base fee and withdrawals.
        let sender = replay.remaining[0].sender;
        let Ok(account) = before.load_account(sender);
        account.info.balance = replay.builder.state().account(sender)?.balance;
        replay.advance()?;
        for (&address, account) in &mut outcome.accounts {
            account.info.balance = replay.builder.state().account(address)?.balance;
        }
        Ok(prestate(outcome, &before, config).into())
    }
}

fn call_trace(subject: Subject, config: CallConfig) -> Result<CallFrame> {
    let (inspector, result) = subject.calls(&config)?;
    Ok(inspector.geth_builder().geth_call_traces_with_result_gas(config, *result.gas()))
}

fn prestate(outcome: Outcome, before: &InMemoryDB, config: &PreStateConfig) -> PreStateFrame {
    let result = ResultAndState { result: outcome.result, state: outcome.accounts };
    let Ok(frame) = TracingInspector::default().geth_builder().geth_prestate_traces(&result, config, before);
    frame
}

pub async fn transaction(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let tracer = Tracer::parse(args.optional(1)?.unwrap_or_default())?;
    replay(caller, args.required(0)?, move |caller, replay| caller.answer(tracer.next(replay)?)).await
}

pub async fn block(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let id = blocks::pin_id(caller, args.required(0)?).await?;
    let tracer = Tracer::parse(args.optional(1)?.unwrap_or_default())?;
    let answered = caller.spawn(Work::Job, move |caller| {
        let snapshot = caller.gateway.history.snapshot()?;
        let block = match blocks::find(&snapshot, id)? {
            None => return Err(Code::Default.error("block not found")),
            Some(0) => return Err(Code::Default.error("genesis is not traceable")),
            Some(number) => snapshot.block(number)?,
        };
        Replay::of(caller, &block, |replay| {
            // Each trace is made when the answer takes it, so the answer's limit also bounds their memory.
            let (replay, failure) = (RefCell::new(replay), Cell::new(None));
            let trace = |executed: &Executed| {
                let result = tracer.next(&mut replay.borrow_mut()).map_err(|error| failure.set(Some(error))).ok()?;
                Some(TraceResult::Success { result, tx_hash: Some(executed.hash()) })
            };
            let answer = caller.answer(List(|| block.transactions.iter().map_while(&trace)));
            failure.take().map_or(answer, Err)
        })
    });
    answered.await
}

pub async fn call(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let options: GethDebugTracingCallOptions = args.optional(2)?.unwrap_or_default();
    if options.tx_index.is_some() {
        return Err(Code::InvalidParams.error("txIndex is not supported"));
    }
    let tracer = Tracer::parse(options.tracing_options)?;
    let request = Request::new(&args, options.state_overrides, options.block_overrides)?;
    call::simulate(caller, request, move |caller, simulation| {
        let subject = simulation.subject(u64::MAX)?;
        match tracer {
            Tracer::Calls(config) => caller.answer(call_trace(subject, config)?),
            Tracer::Prestate(config) => {
                let (outcome, before) = subject.touch()?;
                caller.answer(prestate(outcome, &before, &config))
            }
        }
    })
    .await
}
