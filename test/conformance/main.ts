// `node test/conformance/main.ts [--members=N] [TEXT...]` checks its requirements, and runs
// simulated-nodes.ts in new namespaces. The tests connect to the addresses of Nodes, Pods and
// Services, which could belong to other machines. In a network with only loopback, they cannot.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { findMissingPrograms, listTests } from './suite.ts';
import { findMismatches, listedRelease, readTestList } from './test-list.ts';

function fail(...lines: string[]): never {
  console.error(lines.join('\n'));
  process.exit(1);
}

const missing = findMissingPrograms();
if (missing.length > 0)
  fail(
    `KUBE_BIN_DIR must name a directory with ${missing.join(', ')} of Kubernetes ${listedRelease}.`,
    'A release has e2e.test and ginkgo in its archive kubernetes-test, and kubectl in kubernetes-client.',
  );

const mismatches = findMismatches(readTestList(), listTests());
if (mismatches.length > 0)
  fail(...mismatches, `tests.txt has the tests of Kubernetes ${listedRelease}.`);

// When the first process of the PID namespace ends, so does every program that it has started.
const namespaces = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
const script = fileURLToPath(new URL('simulated-nodes.ts', import.meta.url));
const command = [process.execPath, script, ...process.argv.slice(2)];
const { status, error } = spawnSync(
  'unshare',
  [...namespaces, 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...command],
  { stdio: 'inherit' },
);
if (error !== undefined) fail(`The suite needs Linux and util-linux's unshare: ${error.message}`);
process.exitCode = status ?? 1;
