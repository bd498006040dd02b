"""Client of a DSN network: submit transactions, find them, follow pre-blocks, verify proofs. docs/build/clients.md shows how.

Rollup makes wallet calls and reads their outcomes: docs/build/clients.md."""

from dsn.address import address_bytes, address_text
from dsn.bridge import WithdrawalStatus
from dsn.call import NEVER, Call, Signer, address_of, transaction_hash
from dsn.call_status import CallStatus
from dsn.call_store import CallStore
from dsn.errors import Error, Refused, Unreachable, Unsure
from dsn.fields import Field
from dsn.follow import PreBlock
from dsn.network import Level, Network, Place, Receipt, Transaction
from dsn.node_reader import NodeReader
from dsn.origination import Origination
from dsn.outcome import (
    Announcement,
    Deposit,
    Event,
    Fees,
    Halt,
    Info,
    Outcome,
    Page,
    RowChange,
    State,
    Timer,
    Withdrawal,
)
from dsn.payments import IdInUse, PendingCall
from dsn.proof import ProofError, Proven, verify_proof
from dsn.rollup import Rollup
from dsn.signers import EthereumSigner, TezosSigner
from dsn.stop import Endless
from dsn.stream import Stream, Update
from dsn.submission import Rejected
from dsn.tables import Row, RowPage, Table, TableInfo
from dsn.tokens import Ticket, fa2_token, token_bytes, token_text

__all__ = [
    "Announcement",
    "Call",
    "CallStatus",
    "CallStore",
    "Deposit",
    "Endless",
    "Error",
    "EthereumSigner",
    "Event",
    "Fees",
    "Field",
    "Halt",
    "IdInUse",
    "Info",
    "Level",
    "NEVER",
    "Network",
    "NodeReader",
    "Origination",
    "Outcome",
    "Page",
    "PendingCall",
    "Place",
    "PreBlock",
    "ProofError",
    "Proven",
    "Receipt",
    "Refused",
    "Rejected",
    "Rollup",
    "Row",
    "RowChange",
    "RowPage",
    "Signer",
    "State",
    "Stream",
    "Table",
    "TableInfo",
    "TezosSigner",
    "Ticket",
    "Timer",
    "Transaction",
    "Unreachable",
    "Unsure",
    "Update",
    "Withdrawal",
    "WithdrawalStatus",
    "address_bytes",
    "address_of",
    "address_text",
    "fa2_token",
    "token_bytes",
    "token_text",
    "transaction_hash",
    "verify_proof",
]
