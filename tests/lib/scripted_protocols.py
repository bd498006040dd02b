"""What an L1 node answers about its constants, its protocol and those that are coming, in the forms of Octez 26."""

USHUAIA = "PtUSHuaiA2pg9vB3Lruk6qkuvu55J41qxECxUuNRXj3HDFmykQy"
VIENNA = "PtViennaBpBo7SqMhW2PbXBeBDnKS4QyyaBb3pQNkAx86WL8Ezc"
UNTESTED = "ProtoALphaALphaALphaALphaALphaALphaALphaALphaDdp3zK"

LEVEL = 1000
PERIOD_LEVELS, REMAINING = 201600, 14398  # the period ends a day after the head

CONSTANTS = {
    "max_operation_data_length": 32768, "smart_rollup_max_wrapped_proof_binary_size": 30000,
    "smart_rollup_message_size_limit": 4096, "hard_gas_limit_per_operation": "1040000",
    "minimal_block_delay": "6", "smart_rollup_challenge_window_in_blocks": 201600,
    "smart_rollup_stake_amount": "10000000000", "smart_rollup_commitment_period_in_blocks": 150,
    "smart_rollup_max_lookahead_in_blocks": 432000, "smart_rollup_max_active_outbox_levels": 151200,
    "smart_rollup_max_outbox_messages_per_level": 100,
    "smart_rollup_reveal_activation_level": {"dal_attested_slots_validity_lag": 241920},
    "dal_parametric": {"feature_enable": True, "number_of_slots": 160, "attestation_lag": 5,
                       "page_size": 3967, "slot_size": 380832},
}


def l1_answers(running=USHUAIA, vote=("proposal", None), upgrades=(), built_in=(USHUAIA,)):
    """By path. `vote` is a period and its proposal, and each upgrade a level and a protocol."""
    block = "/chains/main/blocks/BLockA"
    return {
        "/chains/main/blocks/head/header": {"hash": "BLockA", "level": LEVEL},
        block + "/protocols": {"protocol": running, "next_protocol": running},
        block + "/context/constants": CONSTANTS,
        block + "/votes/current_proposal": vote[1],
        block + "/votes/successor_period": {"voting_period": {"kind": vote[0]}, "remaining": REMAINING,
                                            "position": PERIOD_LEVELS - 1 - REMAINING},
        "/config/network/user_activated_upgrades": [{"level": level, "replacement_protocol": protocol}
                                                    for level, protocol in upgrades],
        "/config/network/user_activated_protocol_overrides": [],
        "/protocols": list(built_in),
    }
