"""Ed25519's equation by OpenSSL, which has no cofactor and refuses a large S. proof.py checks the rest."""


def equation_holds(message: bytes, signature: bytes, key: bytes) -> bool:
    # Loading the package takes longer than most programs that only submit.
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
    except InvalidSignature:
        return False
    return True
