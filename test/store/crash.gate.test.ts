import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findLosses, killWriter, type Acknowledged } from './crash-loop.ts';

it('repeated SIGKILLs lose no acknowledged write and tear no transaction', async () => {
  const dataDir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-crash-'));
  const seen: Acknowledged = { values: new Map(), revision: 0, kills: 0 };
  try {
    // The kill points range from before the first backend commit to after many commits.
    for (const killAfter of [1, 40, 700, 13, 2500, 150]) {
      await killWriter(dataDir, seen, killAfter);
      expect(await findLosses(dataDir, seen)).toEqual([]);
    }
    expect(seen.kills).toBe(6);
  } finally {
    fs.rmSync(dataDir, { recursive: true, force: true });
  }
}, 120_000);
