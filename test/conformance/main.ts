// Checks the requirements of the conformance suite, and runs it on a cluster in new namespaces. The
// tests connect to the addresses of Nodes, Pods and Services, which could otherwise belong to other
// machines. README.md has the arguments.
import { spawnSync } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { hostId, runIsolated, whyNoRealKubelet } from '../support/programs/run-isolated.ts';
import { findMissingPrograms, listTests } from './suite.ts';
import {
  findMismatches,
  isExcused,
  isExcusedOnRealNodes,
  listedRelease,
  readTestList,
} from './test-list.ts';

function fail(...lines: string[]): never {
  console.error(lines.join('\n'));
  process.exit(1);
}

function readArguments() {
  try {
    return parseArgs({
      options: {
        members: { type: 'string', default: '1' },
        images: { type: 'string' },
        'kube-apiserver': { type: 'boolean', default: false },
      },
      allowPositionals: true,
    });
  } catch (error) {
    return fail(
      error.message,
      'Usage: main.ts [--members=N] [--images=FILE [--kube-apiserver]] [TEXT...]',
    );
  }
}

const { values, positionals: texts } = readArguments();
const hasRealNodes = values.images !== undefined;

function selectTests() {
  const list = readTestList();
  const mismatches = findMismatches(list, listTests());
  if (mismatches.length > 0)
    fail(...mismatches, `tests.txt has the tests of Kubernetes ${listedRelease}.`);
  const cannotRun = hasRealNodes ? isExcusedOnRealNodes : isExcused;
  const isSelected = (name) =>
    texts.length > 0 ? texts.some((text) => name.includes(text)) : !cannotRun(list.get(name));
  const names = [...list.keys()].filter(isSelected);
  if (names.length === 0) fail(`No test's name contains ${texts.join(' or ')}.`);
  console.log(`Running ${names.length} of the ${list.size} tests of the suite.`);
  return names;
}

function runOnSimulatedNodes(job) {
  // When the first process of the PID namespace ends, so does every program that it has started.
  const namespaces = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
  const script = fileURLToPath(new URL('simulated-nodes.ts', import.meta.url));
  const command = [process.execPath, script, JSON.stringify(job)];
  const { status, error } = spawnSync(
    'setpriv',
    [
      '--pdeathsig=KILL',
      'unshare',
      ...namespaces,
      'sh',
      '-c',
      'ip link set lo up && exec "$@"',
      'sh',
      ...command,
    ],
    { stdio: 'inherit' },
  );
  if (error !== undefined) fail(`The suite needs Linux and util-linux: ${error.message}`);
  process.exitCode = status ?? 1;
}

async function runOnRealNodes(job) {
  const programs = [
    'kube-controller-manager',
    'kube-scheduler',
    'kube-proxy',
    'coredns',
    'iptables',
  ];
  if (job.isControl) programs.push('kube-apiserver', 'etcd');
  const images = resolve(values.images);
  const obstacle = whyNoRealKubelet(programs, [images]);
  if (obstacle !== undefined) fail(`Real nodes cannot run here: ${obstacle}`);
  chownSync(job.dir, hostId, hostId);
  const script = new URL('real-nodes/run.ts', import.meta.url);
  const args = [JSON.stringify({ ...job, images })];
  await runIsolated(script, args, { timeoutMs: 0, printsOutput: true }).catch(({ message }) =>
    fail(message),
  );
}

if (!['1', '2', '3'].includes(values.members)) fail('--members must be 1, 2 or 3.');
if (values['kube-apiserver'] && (!hasRealNodes || values.members !== '1'))
  fail('--kube-apiserver needs --images, and runs one server.');
if (hasRealNodes && !existsSync(values.images)) fail(`${values.images} does not exist.`);
const missing = findMissingPrograms();
if (missing.length > 0)
  fail(
    `KUBE_BIN_DIR must name a directory with ${missing.join(', ')} of Kubernetes ${listedRelease}.`,
    'A release has e2e.test and ginkgo in its archive kubernetes-test, and kubectl in kubernetes-client.',
  );

const job = {
  names: selectTests(),
  dir: mkdtempSync(join(tmpdir(), 'frontdesk-conformance-')),
  memberCount: Number(values.members),
  isControl: values['kube-apiserver'],
};
console.log(`The report and the logs go to ${job.dir}`);
await (hasRealNodes ? runOnRealNodes(job) : runOnSimulatedNodes(job));
