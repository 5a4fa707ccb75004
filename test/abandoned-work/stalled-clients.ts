// Sends clients that stop reading to a server with a memory limit, and observes it meanwhile.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../runtime/time/clock.ts';
import { configMap } from '../support/objects/objects.ts';
import { largeBytes } from './backend.ts';
import { ObservedServer } from './observed-server.ts';
import { protocols } from './protocols.ts';
import { core, large, largeData, logInToConsole, setUpServer, valueBytes } from './set-up.ts';

export const limitMib = 512;
/** Together they have 40 MB. */
const objectCount = 80;
const refusals = [429, 'gRPC status 8'];

/** Returns the revisions of the writes. */
async function writeLargeObjects(server, from, to) {
  const revisions = [];
  for (let index = from; index < to; index++) {
    const name = `c${index % objectCount}`;
    const object = configMap(name, largeData());
    const { metadata } = await server.api('PUT', `${large}/${name}`, object);
    revisions.push(Number(metadata.resourceVersion));
  }
  return revisions;
}

export async function startLimitedServer() {
  const server = new ObservedServer({ memoryLimitBytes: limitMib * 2 ** 20 });
  await setUpServer(server);
  await logInToConsole(server);
  for (let index = largeBytes / valueBytes; index < objectCount; index++)
    await server.api('POST', large, configMap(`c${index}`, largeData()));
  const revisions = await writeLargeObjects(server, 0, objectCount + 20);
  return Object.assign(server, { oldRevisions: revisions.slice(0, 20), revisions });
}

const readUsedMib = ({ pid }) =>
  /RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1] / 1024;

/** Returns a function that stops the sampling, and returns the peak in MiB. */
function startSampling(server) {
  let peakMib = 0;
  let cancel;
  const sample = () => {
    peakMib = Math.max(peakMib, readUsedMib(server));
    cancel = systemClock.after(10, sample);
  };
  sample();
  return () => {
    cancel();
    return Math.ceil(peakMib);
  };
}

/** Resolves to the response, as an administrator. */
export async function download(server, path) {
  const options = { headers: { authorization: 'Bearer admin' }, rejectUnauthorized: false };
  const [response] = await once(get(new URL(path, server.url), options), 'response');
  return response;
}

/** Returns the first revisions that a watch sends. */
export async function readRevisions(response, count) {
  const revisions = [];
  for await (const line of createInterface({ input: response })) {
    revisions.push(Number(JSON.parse(line).object.metadata.resourceVersion));
    if (revisions.length === count) break;
  }
  response.destroy();
  return revisions;
}

/** Creates small objects until `stop`, which checks that a watch has seen each of them. */
async function startWriting(server) {
  const path = `${core}/serviceaccounts`;
  const { metadata } = await server.api('GET', path);
  const watch = await download(
    server,
    `${path}?watch=1&resourceVersion=${metadata.resourceVersion}`,
  );
  const written = [];
  const errors = [];
  let isStopped = false;
  const writing = (async () => {
    do {
      // This is the user of the stalled clients, whose seats they must not keep.
      await server.api('POST', path, { metadata: { generateName: 'small-' } }, 'alice').then(
        (created) => written.push(Number(created.metadata.resourceVersion)),
        (error) => errors.push(error.message),
      );
      await delay(100);
    } while (!isStopped);
  })();
  return async function stop() {
    isStopped = true;
    await writing;
    expect(errors).toEqual([]);
    expect(await readRevisions(watch, written.length)).toEqual(written);
  };
}

function open(server, route, protocol, index) {
  const { request } = route;
  const sent = typeof request === 'function' ? request(index, server) : request;
  return protocols[protocol].open(server, sent);
}

/** Reads a whole response. Like client-go, it repeats a request that was refused. */
async function readToEnd(server, route) {
  const [protocol] = route.over;
  for (;;) {
    const call = await open(server, route, protocol, 0);
    call.finish();
    while (!call.isComplete && !call.socket.destroyed && !call.stream?.destroyed) await delay(20);
    call.socket.destroy();
    if (refusals.includes(call.code)) await delay(1000);
    else return { code: call.code, isComplete: call.isComplete };
  }
}

/** Waits until the clients have their responses, or the server has no memory for further ones. */
async function untilSettled(server, calls) {
  let last;
  for (let quietRounds = 0; quietRounds < 4; quietRounds++) {
    await delay(200);
    const answered = calls.filter(({ code }) => code !== undefined).length;
    const state = `${answered} ${(await server.run('responseBytes')) >> 20}`;
    if (state !== last) quietRounds = 0;
    last = state;
  }
}

/**
 * Opens stalled clients on each protocol of a route, and runs `whileStalled`. By default, that reads
 * one response of the route to its end, if it has one. Returns the server's peak memory in MiB.
 */
export async function stallClients(server, route, { countPerProtocol, whileStalled }) {
  const stopSampling = startSampling(server);
  let peakMib;
  const calls = [];
  server.backend.mode = 'flooding';
  const stopWriting = await startWriting(server);
  try {
    const over = route.over.filter((name) => !/deadline|gateway, socket/.test(name));
    const count = countPerProtocol(over.length);
    for (let index = 0; index < count; index++) {
      calls.push(...(await Promise.all(over.map((name) => open(server, route, name, index)))));
      if (route.replacesObjects) await writeLargeObjects(server, 8 * index, 8 * index + 8);
    }
    await route.flood?.(server);
    await untilSettled(server, calls);
    const successes = [undefined, 200, 101, ...refusals];
    expect(calls.map(({ code }) => code).filter((code) => !successes.includes(code))).toEqual([]);
    if (whileStalled) await whileStalled();
    else if (!route.endedBy && !route.backend)
      expect(await readToEnd(server, route)).toEqual({ code: 200, isComplete: true });
  } finally {
    for (const { socket } of calls) socket.destroy();
    server.backend.drop();
    await stopWriting().finally(() => (peakMib = stopSampling()));
  }
  while ((await server.run('responseBytes')) > 0) await delay(100);
  expect(await server.run('takeErrors')).toEqual([]);
  return peakMib;
}
