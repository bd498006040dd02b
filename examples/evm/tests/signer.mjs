// Signs each line of stdin, {"key", ...fields of viem}, and prints the transaction.
import readline from 'node:readline';
import {signTransaction} from 'viem/accounts';

for await (const line of readline.createInterface({input: process.stdin})) {
  const {key, value, gas, price, tip, ...fields} = JSON.parse(line);
  const prices = {maxFeePerGas: BigInt(price), maxPriorityFeePerGas: BigInt(tip)};
  const transaction = {...fields, ...prices, value: BigInt(value), gas: BigInt(gas), chainId: 1337};
  console.log(await signTransaction({privateKey: key, transaction}));
}
