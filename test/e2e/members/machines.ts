// Machines as network namespaces on one bridge, each with its own host name and directory. The hub is
// the namespace of the bridge, where clients and HAProxy run. Nothing has a route out.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { describeNeeding } from '../../support/needing.ts';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';

const check =
  'ip link add name b0 type bridge && ip link add name v0 type veth && haproxy -v && python3 -V && faketime -v';

export const describeWithMachines = describeNeeding(
  'network namespaces, haproxy, python3 and faketime',
  spawnSync('unshare', ['-rn', 'sh', '-c', check]).status === 0,
);

function track(command, options) {
  const child = spawn(command[0], command.slice(1), options);
  const job = {
    pid: child.pid,
    output: '',
    isRunning: true,
    exit: once(child, 'close').then(([code]) => {
      job.isRunning = false;
      return code;
    }),
    stop(signal = 'SIGTERM') {
      child.kill(signal);
      return job.exit;
    },
  };
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => (job.output += String(chunk)));
  onTestFinished(() => job.stop('SIGKILL'));
  return job;
}

class Machine {
  /** Added to the environment of each command. */
  env = {};
  /** The last server that was launched. */
  server;

  static async create(root, name, unshare) {
    const script = `hostname ${name} && ip link set lo up && echo ready && exec cat`;
    const holder = track([...unshare, 'sh', '-c', script]);
    await until(() => holder.output.includes('ready'));
    const directory = join(root, name);
    fs.mkdirSync(directory);
    const enter = [
      'nsenter',
      `--target=${holder.pid}`,
      '--user',
      '--net',
      '--uts',
      '--preserve-credentials',
    ];
    return Object.assign(new Machine(), { name, directory, enter, pid: holder.pid });
  }

  get #options() {
    return {
      cwd: this.directory,
      env: { PATH: process.env.PATH, HOME: this.directory, ...this.env },
    };
  }

  pathOf(name) {
    return join(this.directory, 'frontdesk-data', name);
  }

  spawn(...command) {
    return track([...this.enter, ...command], this.#options);
  }

  shell(script) {
    const [file, ...args] = [...this.enter, 'sh', '-ec', script];
    return execFileSync(file, args, { ...this.#options, encoding: 'utf8' });
  }

  /** Resolves to the output, or rejects with it. */
  async run(...command) {
    const job = this.spawn(...command);
    if ((await job.exit) !== 0) throw new Error(job.output);
    return job.output.trim();
  }

  frontdesk(...args) {
    return this.run(process.execPath, program, ...args);
  }

  launch(flags, main = program) {
    this.server = this.spawn(process.execPath, main, 'serve', ...flags);
  }

  /** Rejects with the output if the server exits first. */
  async logs(text) {
    const { server } = this;
    await until(() => !server.isRunning || server.output.includes(text), 90_000).catch(
      () => undefined,
    );
    if (!server.output.includes(text)) throw new Error(`${this.name}: ${server.output}`);
  }

  serve(flags, main) {
    this.launch(flags, main);
    return this.logs('frontdesk is ready');
  }

  setAddress(address) {
    this.address = address;
    this.shell(`ip address flush dev eth0; ip address add ${address}/16 dev eth0`);
  }
}

export const balancerAddress = '10.1.0.10';

/** Returns the hub, and the machines a, b and c at 10.1.0.1 to 10.1.0.3. */
export async function createMachines() {
  const root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-machines-'));
  onTestFinished(() => fs.rmSync(root, { recursive: true, force: true, maxRetries: 5 }));
  const hub = await Machine.create(root, 'hub', ['unshare', '--map-root-user', '--net', '--uts']);
  hub.shell(
    `ip link add name bridge0 up type bridge; ip address add ${balancerAddress}/16 dev bridge0`,
  );
  const machines = [];
  for (const name of ['a', 'b', 'c']) {
    const machine = await Machine.create(root, name, [...hub.enter, 'unshare', '--net', '--uts']);
    hub.shell(
      `ip link add name to-${name} up master bridge0 type veth peer name eth0 netns ${machine.pid}`,
    );
    machine.shell('ip link set eth0 up');
    machine.setAddress(`10.1.0.${machines.push(machine)}`);
  }
  return { hub, machines };
}

const captureScript = `
import socket
capture = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
print('ready', flush=True)
with open('capture', 'wb', 0) as file:
    while True:
        file.write(capture.recv(70000))`;

/** Resolves to the bytes of all packets that cross the bridge during `work`. */
export async function capture(hub, work) {
  const job = hub.spawn('python3', '-c', captureScript);
  await until(() => job.output.includes('ready'));
  await work();
  await job.stop();
  return fs.readFileSync(join(hub.directory, 'capture'));
}
