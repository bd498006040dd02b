"""Client of a DSN network: submit transactions, find them, follow pre-blocks, verify proofs. docs/clients.md shows how."""

from dsn.address import address_bytes, address_text
from dsn.call import NEVER, Call, Signer, address_of, transaction_hash
from dsn.errors import Error, Refused, Unreachable, Unsure
from dsn.follow import PreBlock
from dsn.network import Level, Network, Place, Receipt, Transaction
from dsn.proof import ProofError, Proven, verify_proof
from dsn.signers import EthereumSigner, TezosSigner

__all__ = [
    "Call",
    "Error",
    "EthereumSigner",
    "Level",
    "NEVER",
    "Network",
    "Place",
    "PreBlock",
    "ProofError",
    "Proven",
    "Receipt",
    "Refused",
    "Signer",
    "TezosSigner",
    "Transaction",
    "Unreachable",
    "Unsure",
    "address_bytes",
    "address_of",
    "address_text",
    "transaction_hash",
    "verify_proof",
]
