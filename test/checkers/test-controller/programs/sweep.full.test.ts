// Sweeps docs/examples/broker-operator. If the tests run as root, they use another user where they can.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fallBackOnError } from '../../../../checkers/fall-back-on-error.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { describeWithPodNetwork } from '../../../support/programs/describe-with-pod-network.ts';
import { program } from '../../../support/program.ts';
import { until } from '../../../support/until.ts';
import { root } from '../sweep.ts';

const nobody = { uid: 65534, gid: 65534 };
const canUseNobody =
  process.getuid?.() === 0 &&
  spawnSync(process.execPath, [program, '--help'], { ...nobody, cwd: '/', env: {} }).status === 0;
const rule = '{match: {image: "example.com/broker:*"}, command: [node, stand-in.js]}';
const timeoutMs = 240_000;

/** `prepare` can edit the copy of the example. */
function startSweep(flags, env = {}, prepare = undefined) {
  const cwd = mkdtempSync(join(tmpdir(), 'frontdesk-test-'));
  cpSync(`${root}docs/examples/broker-operator`, cwd, { recursive: true });
  chmodSync(cwd, 0o777);
  writeFileSync(`${cwd}/crlf.sh`, '#!/bin/sh\r\n', { mode: 0o755 });
  prepare?.(cwd);
  mkdirSync(`${cwd}/node_modules`);
  symlinkSync(root, `${cwd}/node_modules/frontdesk`);
  const args = ['-f', 'crd.yaml', '--sample', 'sample.yaml', '--quiet-period', '1s', ...flags];
  const child = spawn(
    process.execPath,
    [program, 'test-controller', ...args, '--', process.execPath, 'operator.js'],
    {
      ...(canUseNobody && nobody),
      cwd,
      // The variable keeps the repository visible in the sandbox, even if it is in /tmp.
      env: { PATH: process.env.PATH, HOME: cwd, TMPDIR: cwd, REPOSITORY: root, ...env },
    },
  );
  const result = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]).then(
    ([[code], stdout, stderr]) => ({ code, stdout, stderr }),
  );
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await result;
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
  });
  return { child, result, cwd };
}

const readProc = (path) => fallBackOnError('', () => readFileSync(`/proc/${path}`, 'utf8'));
/** It is empty for a process that has exited. */
const networkOf = (pid) => fallBackOnError('', () => readlinkSync(`/proc/${pid}/ns/net`));

function descendantsOf(pid) {
  const children = readProc(`${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

describeWithPodNetwork('test-controller --pod-program', () => {
  it(
    "passes a controller that dials a Service's name, also after its crashes",
    async () => {
      const { code, stdout } = await startSweep([
        '--pod-program',
        rule,
        '--faults',
        'crash',
        '-o',
        'json',
      ]).result;
      const { result, notes, runs } = JSON.parse(stdout);
      expect({ code, result, notes }).toEqual({ code: 0, result: 'passed', notes: [] });
      expect(runs).toContainEqual(
        expect.objectContaining({
          id: '1/crash/update/brokers/default/events/status',
          result: 'passed',
        }),
      );
    },
    timeoutMs,
  );

  it(
    'passes a program that listens late without a probe, and removes its read-only directory',
    async () => {
      const script = 'mkdir -p /data/a/b; chmod 555 /data/a; sleep 0.5; exec node stand-in.js';
      const lateRule = JSON.stringify({
        match: { container: 'broker' },
        command: ['sh', '-c', script],
      });
      // The operator then changes no object after its connection has succeeded.
      const removeProbeAndStatus = (directory) => {
        const source = readFileSync(`${directory}/operator.js`, 'utf8')
          .replace(/readinessProbe: .*/, '')
          .replace('function writeStatus(broker, status) {', '$& return;');
        writeFileSync(`${directory}/operator.js`, source);
      };
      const flags = ['--pod-program', lateRule, '--replay=clean', '--quiet-period=2s'];
      const { result, cwd } = startSweep(flags, {}, removeProbeAndStatus);
      expect(await result).toMatchObject({
        code: 0,
        stderr: expect.stringContaining('No step looks stuck.'),
      });
      expect(readdirSync(cwd).filter((name) => name.startsWith('frontdesk-'))).toEqual([]);
    },
    timeoutMs,
  );

  it(
    'gives the controller a whole quiet period after its first connection to a program',
    async () => {
      // Each of the two waits is shorter than the quiet period, but together they are longer.
      const lateRule = JSON.stringify({
        match: { container: 'broker' },
        command: ['sh', '-c', 'sleep 4; exec node stand-in.js'],
      });
      const pauseAfterConnecting = (directory) => {
        const source = readFileSync(`${directory}/operator.js`, 'utf8')
          .replace(/readinessProbe: .*/, '')
          .replace(
            /const url = .*/,
            `$&
            const { setTimeout: sleep } = await import('node:timers/promises');
            while (!(await fetch(url).catch(() => false))) await sleep(250);
            await sleep(4000);`,
          );
        writeFileSync(`${directory}/operator.js`, source);
      };
      const flags = ['--pod-program', lateRule, '--replay=clean', '--quiet-period=6s'];
      expect(await startSweep(flags, {}, pauseAfterConnecting).result).toMatchObject({
        code: 0,
        stderr: expect.stringMatching(/step 1 .*Broker/),
      });
    },
    timeoutMs,
  );

  it.each([
    ['[node, renamed.js]', 2, /INCONCLUSIVE: .*program has exited\n.*Cannot find module/],
    ['[sleep, "600"]', 0, /is not ready \(Readiness probe failed: connect ECONNREFUSED \S+:8080\)/],
  ])(
    'says why the command %s does not work',
    async (command, code, message) => {
      const badRule = `{match: {container: broker}, command: ${command}}`;
      const { result } = startSweep(['--pod-program', badRule, '--replay=clean']);
      expect(await result).toMatchObject({ code, stdout: expect.stringMatching(message) });
    },
    timeoutMs,
  );

  it.each(['SIGINT', 'SIGKILL'])(
    'leaves no process, link or namespace after %s',
    async (signal) => {
      const links = Object.keys(networkInterfaces());
      const { child, result } = startSweep(['--pod-program', rule]);
      const isStandIn = (pid) => /^[^\0]*node\0stand-in\.js/.test(readProc(`${pid}/cmdline`));
      await until(() => descendantsOf(child.pid).some(isStandIn), 120_000);
      const pids = descendantsOf(child.pid);
      const networks = new Set(
        pids.map(networkOf).filter((it) => it !== '' && it !== networkOf('self')),
      );
      // The bridge, the controller and the Pod each have one.
      expect(networks.size).toBeGreaterThanOrEqual(3);
      child.kill(signal);
      await result;
      await until(() => pids.every((pid) => networkOf(pid) === ''));
      await until(() => !readdirSync('/proc').some((pid) => networks.has(networkOf(pid))));
      expect(Object.keys(networkInterfaces())).toEqual(links);
    },
    timeoutMs,
  );

  it.each([
    ['{match: {image: a}, program: no-such-program}', '"no-such-program" not found in PATH'],
    ['{match: {image: a}, program: ./crd.yaml}', 'crd.yaml" is not an executable file'],
    ['{match: {image: a}, program: stand-in.js}', 'write ./stand-in.js'],
    ['{match: {image: a}, program: ./crlf.sh}', 'has CRLF line endings'],
    ['./stand-in.js', 'expected a rule such as {match: '],
    ['{match: {image: a}}', 'a Pod program needs either "program" or "command"'],
    ['{match: {}, program: sh}', 'expected at least one of image, namespace, pod, container'],
    [
      '{match: {image: broker}, program: sh}',
      `no container matches {"image":"broker"}; the Pods' images are example.com/broker:1`,
    ],
  ])(
    'rejects the rule %s',
    async (badRule, message) => {
      const { code, stderr } = await startSweep(['--pod-program', badRule, '--parallel', '1'])
        .result;
      expect(stderr).toContain(message);
      expect(code).toBe(2);
    },
    timeoutMs,
  );

  it(
    'names the packages that are missing',
    async () => {
      const { code, stderr } = await startSweep(['--pod-program', rule], { PATH: '/nonexistent' })
        .result;
      expect(stderr).toMatch(/programs in Pods need bubblewrap .*\(apt-get install bubblewrap/);
      expect(code).toBe(2);
    },
    timeoutMs,
  );
});
