// Prints each difference that is not listed, and then the agreement. See ../README.md.
import assert from 'node:assert/strict';
import { compareServers } from './compare.ts';

const [seed, count, only] = process.argv.slice(2);
assert(/^\d+ \d+$/.test(`${seed} ${count}`), 'usage: main.ts SEED COUNT [LABEL_PATTERN]');
const report = await compareServers({ seed: Number(seed), count: Number(count), only });
for (const difference of report.unlisted) process.stdout.write(`${JSON.stringify(difference)}\n`);
for (const reason of report.unused) process.stdout.write(`unused entry: ${reason}\n`);
process.stdout.write(`${report.format()}\n`);
