# The rollup's first values, in the format of Tezos' smart-rollup-installer. Values are hex, and numbers big-endian.
# It has no balances, because only deposits make those. `make run` deposits for the accounts in accounts.txt.
instructions:
  - set:
      value: "0539"  # 1337
      to: /evm/config/chain_id
  - set:
      value: "3b9aca00"  # 1 gwei for each gas
      to: /evm/config/base_fee
  - set:
      value: "e8d4a51000"  # 1 mutez for each byte of a signed transaction and its header
      to: /evm/config/byte_fee
  - set:
      value: "0000000000000000000000000000000000000fee"
      to: /evm/config/fee_account
  # These two are the hashes in KT1 addresses. Nobody controls those contracts.
  - set:
      value: "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"  # KT1Q9AtWDGeEooPTJkqDzTPCiPKdDiJHsmuL
      to: /evm/config/ticketer
  - set:
      value: "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"  # KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694
      to: /evm/config/admin
