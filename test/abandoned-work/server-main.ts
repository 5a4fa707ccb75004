// A server in a process of its own, so that the test's clients and mocks are not counted. It runs
// under libfaketime, which also moves the timers inside Node.js and grpc-js.
import { subscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { parseFlags } from '../../cluster/flags/config.ts';
import { startServer } from '../../cluster/server/server.ts';
import { MemoryMonitor } from '../../runtime/memory/memory-monitor.ts';
import { Memory } from '../../runtime/memory/memory.ts';
import { ProcessMemory } from '../../runtime/memory/process-memory.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { until } from '../support/until.ts';
import { countObjects, createUsageReader } from './measure.ts';

// The Pod and the Node have made-up addresses, as with `interceptConnections`, which needs Jest.
const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const [options] = [args[0]].flat();
  if (options?.host !== undefined) options.host = '127.0.0.1';
  return Reflect.apply(connect, this, args);
};

const clientPorts = new Map();
subscribe('net.server.socket', ({ socket }) => {
  clientPorts.set(socket, socket.remotePort);
  socket.once('close', () => clientPorts.delete(socket));
});

/** The aggregator's running checks, which would time out if the clock jumped. */
let availabilityChecks = 0;
subscribe('http.client.request.start', ({ request }) => {
  if (!/^\/(apis(\/[^/]+\/v1)?$|openapi)/.test(request.path)) return;
  availabilityChecks++;
  request.once('close', () => availabilityChecks--);
});

/** The server guards this limit as it would that of a container. */
function monitorMemory(limitBytes) {
  const memory = new Memory({ isMonitored: true });
  const measured = new ProcessMemory(memory, () => limitBytes);
  const log = () => undefined;
  void measured.followContainer(systemClock);
  void new MemoryMonitor({ clock: systemClock, log, memory, process: measured }).run();
  return memory;
}
const { MEMORY_LIMIT_BYTES } = process.env;
const memory = MEMORY_LIMIT_BYTES ? monitorMemory(Number(MEMORY_LIMIT_BYTES)) : new Memory();

const errors = [];
const server = await startServer(parseFlags(process.argv.slice(2)), undefined, {
  memory,
  log: (message, _fields, error) => {
    // Only the failure of a webhook is expected.
    if (/(request|response) failed/.test(message) && !/webhook/.test(error?.message))
      errors.push(`${message}: ${error?.stack}`);
  },
});
process.on('warning', (warning) => {
  if (warning.name === 'MaxListenersExceededWarning') errors.push(warning.stack);
});

let readUsage;
let offsetSeconds = 0;
const commands = {
  consoleLink: () => server.consoleLink(),
  async floodConsole(bytes) {
    const page = await server.openConsole({});
    const event = { type: 'response', id: '', code: 200, at: 0, member: '' };
    page.publish({ ...event, message: 'x'.repeat(bytes) });
  },
  responseBytes: () => memory.responses.usedBytes,
  takeErrors: () => errors.splice(0),
  clientPorts: () => [...clientPorts.values()],
  usage: async () => (readUsage ??= await createUsageReader())(),
  async advanceClock(seconds) {
    await until(() => availabilityChecks === 0);
    offsetSeconds += seconds;
    process.env.FAKETIME = `+${offsetSeconds}`;
    // This timer runs after all those that have become due.
    await delay(1);
  },
  async countObjects() {
    await until(() => availabilityChecks === 0 && clientPorts.size === 0);
    return countObjects();
  },
};
process.on('message', async ([name, argument]) => {
  process.send({ result: await commands[name](argument) });
});
process.on('disconnect', () => process.exit());
process.send({ result: server.url });
