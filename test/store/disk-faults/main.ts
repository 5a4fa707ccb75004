// Runs the sweeps of power cuts and of damage, and prints the count of each outcome.
//
//   node test/store/disk-faults/main.ts [--cuts=500] [--damages=1000] [--seed=N] [--only=REGEXP] [--etcd=PATH]
//
// --only selects scenarios by name. --etcd damages the directories of that etcd, for comparison.
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Random } from '../../store-simulation/random.ts';
import { acceptableOutcomes, DamageTrial, histories } from './damage.ts';
import { PowerCutTrial, scenarios } from './power-cuts.ts';

const { values } = parseArgs({
  options: {
    cuts: { type: 'string', default: '500' },
    damages: { type: 'string', default: '1000' },
    seed: { type: 'string', default: String(randomInt(2 ** 31)) },
    only: { type: 'string', default: '' },
    etcd: { type: 'string' },
  },
});
console.log(`seed ${values.seed}`);
const random = new Random(Number(values.seed));

async function sweep(title, allNames, total, runCases) {
  const names = allNames.filter((name) => new RegExp(values.only).test(name));
  const counts = {};
  for (const [at, name] of names.slice(0, total).entries()) {
    const directory = fs.mkdtempSync(join(tmpdir(), 'frontdesk-disk-faults-'));
    const count = Math.ceil((total - at) / names.length);
    try {
      for await (const { outcome, detail } of runCases(name, directory, count)) {
        counts[outcome] = (counts[outcome] ?? 0) + 1;
        if (outcome === 'recovered' || acceptableOutcomes.includes(outcome)) continue;
        console.log(`${name}: ${outcome}: ${JSON.stringify(detail)}`);
        process.exitCode = 1;
      }
    } finally {
      fs.rmSync(directory, { recursive: true, force: true });
    }
    console.log(`${title} so far, after ${name}: ${JSON.stringify(counts)}`);
  }
}

async function* cutPower(name, directory, count) {
  const trial = await PowerCutTrial.record(name, directory);
  for (const cut of trial.cuts(count, random.fork())) yield trial.check(cut);
}

async function* damage(name, directory, count) {
  const trial = await DamageTrial.create(name, directory, values.etcd);
  for (let i = 0; i < count; i++) yield trial.check(random.fork());
}

const historyNames = Object.keys(histories).filter(
  (name) => !values.etcd || !histories[name].needsFrontdesk,
);
if (!values.etcd) await sweep('power cuts', Object.keys(scenarios), Number(values.cuts), cutPower);
await sweep('damage', historyNames, Number(values.damages), damage);
