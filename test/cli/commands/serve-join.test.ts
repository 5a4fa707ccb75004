import { resolve } from 'node:path';
import { expect, it } from '@jest/globals';
import { createJoinTarget } from '../../../cli/commands/serve-join.js';
import { parseFlags } from '../../../cluster/flags/config.js';
import { useFiles } from '../../support/use-files.js';

/** Resolves to the refusal when member c, whose data was in `formerDir`, joins from `dataDir`. */
async function prepareJoin(dataDir, formerDir) {
  useFiles({ 'c/member/wal/0.wal': '' });
  const flags = ['--name=c', `--data-dir=${dataDir}`, '--listen-peer-urls=http://127.0.0.1:1'];
  const target = await createJoinTarget(parseFlags(flags), 'unused', new AbortController().signal);
  const members = [{ name: 'c', state: 'unreachable', dataDir: formerDir && resolve(formerDir) }];
  return target.prepare({ members }).catch(({ message }) => message);
}

it('a join does not replace a member whose data is in another directory', async () => {
  expect(await prepareJoin('frontdesk-data', 'c')).toMatch(/start it with --data-dir=.*c'?$/);
});

it.each([
  ['has lost its directory', 'new', 'lost'],
  ['has not published its directory', 'new', undefined],
  ['uses the same directory', './c/', 'c'],
])('a join may replace a member that %s', async (_, dataDir, formerDir) => {
  expect(await prepareJoin(dataDir, formerDir)).toBeUndefined();
});
