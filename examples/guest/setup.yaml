# The ledger's first values, in the format of Tezos' smart-rollup-installer. Each is the hash in a KT1 address.
instructions:
  - set:
      value: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa  # KT1Q9AtWDGeEooPTJkqDzTPCiPKdDiJHsmuL
      to: /config/ticketer
  - set:
      value: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb  # KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694
      to: /config/admin
