# The rollup's first values, in the format of Tezos' smart-rollup-installer. Values are hex, and numbers big-endian.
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
  # Delete the rest before you deploy: the keys are public, and no deposit backs these balances.
  # Each account has 10,000 tez, as 32 bytes of wei. The mnemonic is that of anvil and Hardhat:
  # test test test test test test test test test test test junk
  - set:  # key 0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80
      value: "00000000000000000000000000000000000000000000021e19e0c9bab2400000"
      to: /evm/accounts/f39fd6e51aad88f6f4ce6ab8827279cfffb92266
  - set:  # key 0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d
      value: "00000000000000000000000000000000000000000000021e19e0c9bab2400000"
      to: /evm/accounts/70997970c51812dc3a010c7d01b50e0d17dc79c8
  - set:  # key 0x5de4111afa1a4b94908f83103eb1f1706367c2e68ca870fc3fb9a804cdab365a
      value: "00000000000000000000000000000000000000000000021e19e0c9bab2400000"
      to: /evm/accounts/3c44cdddb6a900fa2b585dd299e03d12fa4293bc
  - set:  # key 0x7c852118294e51e653712a81e05800f419141751be58f605c371e15141b007a6
      value: "00000000000000000000000000000000000000000000021e19e0c9bab2400000"
      to: /evm/accounts/90f79bf6eb2c4f870365e785982e1f101e93b906
  - set:  # key 0x47e179ec197488593b187f80a00eb0da91f1b9d0b13f8733639f19c30a34926a
      value: "00000000000000000000000000000000000000000000021e19e0c9bab2400000"
      to: /evm/accounts/15d34aaf54267db7d7c367839aaf71a00a2c6a65
  # The senders of the transactions in scripts/standard-contracts.sh, with 0.01, 0.1 and 0.01 tez.
  - set:
      value: "000000000000000000000000000000000000000000000000002386f26fc10000"
      to: /evm/accounts/3fab184622dc19b6109349b94811493bf2a45362
  - set:
      value: "000000000000000000000000000000000000000000000000016345785d8a0000"
      to: /evm/accounts/05f32b3cc3888453ff71b01135b34ff8e41263f2
  - set:
      value: "000000000000000000000000000000000000000000000000002386f26fc10000"
      to: /evm/accounts/e1cb04a0fa36ddd16a06ea828007e35e1a3cbc37
