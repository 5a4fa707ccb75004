import { resolve } from 'node:path';
import { createJoinTarget } from '../../../cli/commands/serve-join.ts';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { createJoinToken } from '../../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { createClusterCa } from '../../support/certificates/cluster-ca.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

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

it("a restart warns of another cluster's token, but not of its own", async () => {
  const own = createClusterCa();
  useFiles({ 'member/wal/0.wal': '', 'pki/ca.crt': own.certificate, 'pki/ca.key': own.key });
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const { signal } = new AbortController();
  const restartWith = (ca) =>
    createJoinTarget({ dataDir: '.' }, createJoinToken(ca, '127.0.0.1:1', systemTimeMs()), signal);
  await restartWith(own);
  expect(write.mock.calls).toEqual([]);
  await restartWith(createClusterCa());
  expect(write.mock.calls).toEqual([[expect.stringContaining("is not for this member's CA")]]);
});
