// `node test/store/crash-stress.ts` runs the crash loop for ROUNDS kills (default 60) on one data directory. On data
// loss it prints the seed, keeps the directory and exits.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Random } from '../store-simulation/random.ts';
import { seed } from '../support/seeds.ts';
import { findLosses, killWriter, type Acknowledged } from './crash-loop.ts';

const rounds = Number(process.env['ROUNDS'] ?? 60);
const random = new Random(seed);
const dataDir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-stress-'));
const seen: Acknowledged = { values: new Map(), revision: 0, kills: 0 };

for (let round = 1; round <= rounds; round++) {
  // Log-uniform, so that kills occur both just after startup and deep into a run.
  const killAfter = Math.ceil(10 ** (random.next() * 3.5));
  await killWriter(dataDir, seen, killAfter);
  const losses = await findLosses(dataDir, seen);
  if (losses.length > 0) {
    process.stderr.write(
      `round ${round}, seed ${seed}, data kept in ${dataDir}\n${losses.join('\n')}\n`,
    );
    process.exit(1);
  }
  process.stdout.write(
    `round ${round}: killed after ${killAfter} acknowledgements, revision ${seen.revision}, ${seen.values.size} keys, nothing lost\n`,
  );
}
fs.rmSync(dataDir, { recursive: true, force: true });
process.stdout.write(`${seen.kills} kills, 0 acknowledged writes lost\n`);
