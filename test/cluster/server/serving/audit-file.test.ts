import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openAuditLog } from '../../../../cluster/server/serving/audit-file.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';

let directory;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'frontdesk-audit-'));
});
afterEach(() => rm(directory, { recursive: true }));

const rotation = { maxBytes: Infinity, maxBackups: 0, maxAgeDays: 0, isCompressed: false };
const open = (audit, context) =>
  openAuditLog({ audit: { rotation, ...audit } }, { clock: systemClock, ...context });

it('shutdown waits for the event of a pending write, and then closes the log', async () => {
  const path = join(directory, 'audit.log');
  let stop;
  const log = await open({ path }, { lifetime: { defer: (task) => (stop = task) } });
  void log.track(new Promise((resolve) => setImmediate(resolve)).then(() => log.write('last\n')));
  await stop();
  log.write('too late\n');
  expect(await readFile(path, 'utf8')).toBe('last\n');
});

it.each([
  ['path', 'audit-log-path'],
  ['policyFile', 'audit-policy-file'],
])('a directory as the %s is an error of --%s', async (option, flag) => {
  await expect(open({ [option]: directory })).rejects.toThrow(flag);
});

it('logs the unknown fields of a policy, even without an audit log', async () => {
  const file = join(directory, 'policy.yaml');
  await writeFile(
    file,
    '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}], a: 1, b: 2}',
  );
  const messages = [];
  expect(
    await open({ policyFile: file }, { log: (...args) => messages.push(args) }),
  ).toBeUndefined();
  expect(messages).toEqual([
    ['audit policy has errors', { file, mistakes: 'unknown field "a", unknown field "b"' }],
  ]);
});
