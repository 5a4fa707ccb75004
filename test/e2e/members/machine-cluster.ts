// Starts a cluster and its load balancer on machines, with the commands of the manual.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sectionCommands } from '../../docs/run-procedure.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { buildEarlier } from '../../support/programs/earlier-build.ts';
import { until } from '../../support/until.ts';
import { balancerAddress } from './machines.ts';

/**
 * The machines share the cores of one computer. With the default of one second, a busy computer
 * causes elections, which fail writes, and members that miss each other's probes.
 */
export const electionTimeoutFlag = '--election-timeout=3000';

export async function startBalancer(hub, machines) {
  const [a] = machines;
  const [commands] = sectionCommands('docs/guides/work-with-etcd.md', 'Add the load balancer');
  const config = /<<EOF\n([^]*?)EOF/
    .exec(commands)[1]
    .replace('127.0.0.10', balancerAddress)
    .replaceAll(/127\.0\.0\.1(\d)/g, (_, number) => machines[number - 1].address);
  fs.writeFileSync(join(hub.directory, 'haproxy.cfg'), config);
  fs.copyFileSync(a.pathOf('pki/ca.crt'), join(hub.directory, 'ca.crt'));
  const balancer = hub.spawn('haproxy', '-db', '-f', 'haproxy.cfg');
  await until(() => hub.shell('ss -ltn').includes(':6443'));
  // Until its first check fails, HAProxy uses a member whose CA the clients do not trust.
  const caOf = (machine) => fs.readFileSync(machine.pathOf('pki/ca.crt'), 'utf8');
  if (machines.some((machine) => caOf(machine) !== caOf(a)))
    await until(() => balancer.output.includes('is DOWN'));
  return balancer;
}

/** HAProxy logs each change of a server's state, and none at the start. */
export function isBalancedTo(balancer, { name }) {
  const states = [
    ...balancer.output.matchAll(new RegExp(`Server kubernetes/${name} is (\\w+)`, 'g')),
  ];
  return (states.at(-1)?.[1] ?? 'UP') === 'UP';
}

/** Returns a function that gives the flags of each machine, which all get again at later starts. */
export async function formCluster([a, ...others], ...common) {
  const [commands] = sectionCommands('docs/guides/run-a-cluster.md', 'Run on several machines');
  const [first, createToken, further] = commands.replace(/ +#.*/g, '').split('\n');
  const flagsOf = (machine) => {
    const command = machine === a ? first : further.replace('TOKEN', token);
    const words = command.replace(/10\.1\.0\.\d/, machine.address).split(' ');
    return [...words.slice(2), electionTimeoutFlag, ...common];
  };
  await a.serve(flagsOf(a));
  const token = await a.frontdesk(...createToken.split(' ').slice(1));
  for (const machine of others) await machine.serve(flagsOf(machine));
  return flagsOf;
}

/** Resolves to whether a port sends anything to a client with this certificate, or in clear text. */
export async function isAdmitted(hub, address, port, pair) {
  const script = `
    const options = { ...JSON.parse(process.argv[1]), host: '${address}', port: ${port} };
    const socket = (options.ALPNProtocols ? tls : net).connect(options);
    socket.write('PRI * HTTP/2.0\\r\\n\\r\\nSM\\r\\n\\r\\n');
    // The fourth byte of a SETTINGS frame is 4, which tells it from a TLS alert.
    socket.on('error', () => {}).once('data', (data) => { console.log(data[3] === 4); socket.destroy(); });`;
  const options = pair
    ? { cert: pair.certificate, key: pair.key, rejectUnauthorized: false, ALPNProtocols: ['h2'] }
    : {};
  return (await hub.run(process.execPath, '-e', script, JSON.stringify(options))) === 'true';
}

/** Returns the main module of an earlier release, which is deleted when the test ends. */
export function buildRelease(commit) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'frontdesk-release-'));
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const main = buildEarlier(commit, cwd);
  execFileSync(process.execPath, ['scripts/bundle.mjs', '--assets-only'], { cwd });
  return main;
}
