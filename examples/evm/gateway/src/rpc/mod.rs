//! JSON-RPC, and its table of methods.

mod accounts;
mod args;
mod blocks;
mod call;
mod caller;
mod capabilities;
mod feeds;
mod fees;
mod filters;
mod json;
mod logs;
mod message;
mod otterscan;
mod raw;
mod subscriptions;
mod testing;
mod trace;
mod transactions;

use crate::backfill::peers;
use crate::error::{Code, Result};
use crate::prices;
use alloy_primitives::{Address, Bytes, U64, U128, keccak256};
use args::Args;
use caller::Caller;
pub use caller::{Answer, Session};
use feeds::Feed;
pub use filters::Filters;
pub use message::{REQUEST_BYTES, handle, too_large};
use std::sync::Arc;
pub use subscriptions::Socket;

async fn dispatch(caller: &Arc<Caller>, method: &str, args: Args<'_>) -> Result<Answer> {
    let (config, dev_command) = (&caller.gateway.config, caller.gateway.dev.command.get());
    match method {
        "web3_clientVersion" if dev_command.is_some() => caller.answer(testing::VERSION),
        "web3_clientVersion" => caller.answer(concat!("evm-gateway/v", env!("CARGO_PKG_VERSION"))),
        "web3_sha3" => caller.answer(keccak256(args.required::<Bytes>(0)?)),
        "net_version" => caller.answer(config.chain_id.to_string()),
        "net_listening" => caller.answer(true),
        "net_peerCount" => caller.answer(U64::ZERO),
        "eth_chainId" => caller.answer(U64::from(config.chain_id)),
        "eth_syncing" => caller.answer(false),
        "eth_config" => capabilities::config(caller),
        "eth_capabilities" => capabilities::report(caller),
        "eth_accounts" => caller.answer([Address::ZERO; 0]),
        "eth_coinbase" => caller.answer(config.fee_account),
        // There are no blobs, and `BLOBBASEFEE` gives the least fee.
        "eth_blobBaseFee" => caller.answer(U64::ONE),

        "eth_gasPrice" => caller.answer(U128::from(prices::suggested_price(&prices::next(&caller.gateway)?))),
        "eth_maxPriorityFeePerGas" => caller.answer(U64::from(prices::suggested_tip(&prices::next(&caller.gateway)?))),
        "eth_baseFee" => caller.answer(U64::from(prices::next(&caller.gateway)?.base_fee())),
        "gateway_getFees" => fees::report(caller),
        "gateway_getUpgrade" => caller.answer(caller.read(caller.gateway.sequencer.upgrade()).await?),
        "eth_feeHistory" => fees::history(caller, args).await,

        "eth_blockNumber" => caller.answer(U64::from(caller.gateway.history.snapshot()?.newest)),
        "eth_getBlockByNumber" | "eth_getBlockByHash" => blocks::block(caller, args).await,
        "eth_getHeaderByNumber" | "eth_getHeaderByHash" => blocks::header(caller, args).await,
        "eth_getBlockTransactionCountByNumber" | "eth_getBlockTransactionCountByHash" => {
            blocks::transaction_count(caller, args).await
        }
        "eth_getTransactionByBlockNumberAndIndex" | "eth_getTransactionByBlockHashAndIndex" => {
            blocks::transaction(caller, args).await
        }
        "eth_getBlockReceipts" => blocks::receipts(caller, args).await,
        "eth_getUncleCountByBlockNumber" | "eth_getUncleCountByBlockHash" => blocks::uncle_count(caller, args).await,
        "eth_getUncleByBlockNumberAndIndex" | "eth_getUncleByBlockHashAndIndex" => caller.answer(()),
        "debug_getRawHeader" => raw::header(caller, args).await,
        "debug_getRawBlock" => raw::block(caller, args).await,
        "debug_getRawReceipts" => raw::receipts(caller, args).await,
        "debug_getRawTransaction" => raw::transaction(caller, args).await,
        peers::METHOD => blocks::raw_blocks(caller, args).await,

        "eth_getBalance" => accounts::balance(caller, args).await,
        "eth_getTransactionCount" => accounts::nonce(caller, args).await,
        "eth_getCode" => accounts::code(caller, args).await,
        "eth_getStorageAt" => accounts::slot(caller, args).await,
        "eth_getStorageValues" => accounts::slots(caller, args).await,
        "eth_call" => call::call(caller, args).await,
        "eth_estimateGas" => call::estimate_gas(caller, args).await,
        "eth_createAccessList" => call::access_list(caller, args).await,

        "eth_sendRawTransaction" => transactions::send(caller, args).await,
        "eth_sendRawTransactionSync" => transactions::send_sync(caller, args).await,
        "eth_getTransactionByHash" => transactions::by_hash(caller, args).await,
        "eth_getTransactionReceipt" => transactions::receipt(caller, args).await,

        "eth_getLogs" => logs::search(caller, logs::check(args.required(0)?)?).await,
        "eth_newFilter" => filters::install(caller, Feed::logs(args.required(0)?)?),
        "eth_newBlockFilter" => filters::install(caller, Feed::BlockHashes),
        "eth_newPendingTransactionFilter" => filters::install(caller, Feed::PendingHashes),
        "eth_getFilterChanges" => filters::changes(caller, args).await,
        "eth_getFilterLogs" => filters::logs(caller, args).await,
        "eth_uninstallFilter" => filters::uninstall(caller, args),
        "eth_subscribe" => subscriptions::subscribe(caller, args),
        "eth_unsubscribe" => subscriptions::unsubscribe(caller, args),

        "debug_traceTransaction" => trace::transaction(caller, args).await,
        "debug_traceBlockByNumber" | "debug_traceBlockByHash" => trace::block(caller, args).await,
        "debug_traceCall" => trace::call(caller, args).await,

        "erigon_getHeaderByNumber" => otterscan::header(caller, args).await,
        "ots_getApiLevel" => caller.answer(otterscan::API_LEVEL),
        "ots_hasCode" => otterscan::has_code(caller, args).await,
        "ots_getBlockDetails" | "ots_getBlockDetailsByHash" => otterscan::block_details(caller, args).await,
        "ots_getBlockTransactions" => otterscan::block_transactions(caller, args).await,
        "ots_searchTransactionsBefore" => otterscan::search(caller, args, true).await,
        "ots_searchTransactionsAfter" => otterscan::search(caller, args, false).await,
        "ots_getTransactionBySenderAndNonce" => otterscan::by_sender_and_nonce(caller, args).await,
        "ots_getContractCreator" => otterscan::contract_creator(caller, args).await,
        "ots_getInternalOperations" => otterscan::internal_operations(caller, args).await,
        "ots_getTransactionError" => otterscan::transaction_error(caller, args).await,
        "ots_traceTransaction" => otterscan::trace(caller, args).await,

        _ => match dev_command.filter(|_| testing::PREFIXES.iter().any(|prefix| method.starts_with(prefix))) {
            Some(_) if !caller.is_local => {
                Err(Code::MethodNotFound.error(format!("{method:.100} is only for programs and pages of this machine")))
            }
            Some(command) => Box::pin(testing::dispatch(caller, command, method, args)).await,
            None => Err(Code::MethodNotFound.error(format!("Method not found: {method:.100}"))),
        },
    }
}
