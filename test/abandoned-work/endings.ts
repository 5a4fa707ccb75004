// Runs an operation with each ending, and checks that the server then has nothing left in use. The
// calls of one group of endings run at the same time. ABANDONED_CELLS, a regular expression for
// "protocol: ending", selects fewer, to find the one that leaks.
import { constants } from 'node:http2';
import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import { protocols } from './protocols.ts';

const selectedCells = new RegExp(process.env['ABANDONED_CELLS'] ?? '');
/** This is longer than the request timeout. */
const stepSeconds = 61;

const disconnect = ({ socket }) => socket.destroy();
const stay = () => undefined;
const resetStream = (code) => ({
  act: (call) => call.resetStream(code),
  // A server that cannot write does not read either, so it would not see the frame.
  appliesTo: ({ isHttp2, blocksSocket }) => isHttp2 && !blocksSocket,
});

/** Polls until `check` passes, and otherwise fails with its last error. */
async function eventually(check) {
  const deadlineMs = performance.now() + 60_000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (!error.matcherResult || performance.now() > deadlineMs) throw error;
    }
    await delay(10);
  }
}

export const growth = (before, after) =>
  Object.fromEntries(
    Object.keys(after)
      .filter((name) => after[name] > before[name])
      .map((name) => [name, after[name] - before[name]]),
  );

const namesOf = (calls) => calls.map(({ name }) => name);

/** The concurrent calls of one operation. */
class Run {
  calls = [];
  #server;
  #operation;
  #unblock;
  /** The usage before the calls, including what blocks them. */
  #before;

  constructor(server, operation) {
    this.#server = server;
    this.#operation = operation;
  }

  async start(cells, idle) {
    const { backend, block, request } = this.#operation;
    this.#server.backend.mode = backend ?? 'silent';
    this.#unblock = await block?.(this.#server, cells.length);
    this.#before = block ? await this.#server.usage() : idle;
    await Promise.all(
      cells.map(async (cell, index) => {
        const sent = typeof request === 'function' ? request(index) : request;
        const call = await cell.protocol.open(this.#server, sent);
        this.calls.push(Object.assign(call, cell, { isPartial: sent.isPartial }));
        // The client writes the request in the next iteration of the event loop.
        await setImmediate();
        cell.onSent?.(call);
      }),
    );
    this.calls = this.calls.filter(({ onSent }) => !onSent);
    await eventually(() => this.#expectUnderWay());
    await this.#operation.flood?.(this.#server);
  }

  async #expectUnderWay() {
    const { waitsIn, maxActive = Infinity } = this.#operation;
    const count = Math.min(this.calls.length, maxActive);
    expect(this.#failures()).toEqual([]);
    if (waitsIn) {
      const usage = await this.#server.usage();
      expect(usage[waitsIn] - this.#before[waitsIn]).toBeGreaterThanOrEqual(count);
    } else {
      // The server reads the requests before it answers this command.
      await this.#server.run('clientPorts');
      const started = this.calls.filter(({ code, isPartial }) => code || isPartial);
      expect(started.length).toBeGreaterThanOrEqual(count);
    }
  }

  #failures() {
    return this.calls
      .filter(
        ({ code, protocol }) =>
          code && code !== (this.#operation.code ?? protocol.successCode ?? 200),
      )
      .map(({ name, code }) => `${name}: ${code}`);
  }

  async #openCalls() {
    const ports = await this.#server.run('clientPorts');
    return this.calls.filter(({ port, stream }) => ports.includes(port) && !stream?.closed);
  }

  async unblock() {
    const unblock = this.#unblock;
    this.#unblock = undefined;
    await unblock?.();
  }

  async expectCompleted() {
    await this.unblock();
    const expectAll = (isDone) =>
      eventually(() => {
        this.#server.backend.release();
        expect(namesOf(this.calls.filter((call) => !isDone(call)))).toEqual([]);
      });
    await expectAll(({ code }) => code);
    if (this.#operation.endedBy === 'clock') await this.#server.advanceClock(21);
    await expectAll(({ isComplete }) => isComplete);
    expect(this.#failures()).toEqual([]);
    await this.expectReleased();
  }

  /** The connection of a stream that was reset is still open at this point. */
  expectReleased() {
    return eventually(async () => {
      if (this.#operation.outlivesClient) await this.#server.advanceClock(stepSeconds);
      expect(growth(this.#before, await this.#server.usage())).toEqual({});
    });
  }

  async expectTimedOut() {
    const mayStay = ({ protocol }) => this.#operation.hasNoTimeout && !protocol.hasDeadline;
    await eventually(async () => {
      await this.#server.advanceClock(stepSeconds);
      expect(namesOf((await this.#openCalls()).filter((call) => !mayStay(call)))).toEqual([]);
    });
    const staying = this.calls.filter((call) => mayStay(call) && call.act === stay);
    expect(namesOf(await this.#openCalls())).toEqual(expect.arrayContaining(namesOf(staying)));
    if (!this.#operation.hasNoTimeout) await this.expectReleased();
  }

  expectEndedWithBackend() {
    return eventually(async () => {
      this.#server.backend.drop();
      if (this.#operation.outlivesClient) await this.#server.advanceClock(stepSeconds);
      expect(namesOf((await this.#openCalls()).filter((call) => !call.isComplete))).toEqual([]);
    });
  }

  async expectDisconnected() {
    const ports = await this.#server.run('clientPorts');
    expect(namesOf(this.calls.filter(({ port }) => ports.includes(port)))).toEqual([]);
  }
}

const groups = {
  completes: {
    appliesTo: ({ endedBy }) => endedBy !== 'client',
    endings: {
      completes: {
        act: (call) => call.finish(),
        // These variants differ only for a client that stalls.
        appliesTo: ({ blocksSocket, hasDeadline }) => !blocksSocket && !hasDeadline,
      },
    },
    check: (run) => run.expectCompleted(),
  },
  'is abandoned': {
    endings: {
      'disconnects at once': { onSent: disconnect },
      disconnects: { act: disconnect },
      'resets the connection': { act: ({ tcp }) => tcp.resetAndDestroy() },
      'cancels the stream': resetStream(constants.NGHTTP2_CANCEL),
      'resets the stream without an error': resetStream(constants.NGHTTP2_NO_ERROR),
    },
    check: (run) => run.expectReleased(),
  },
  'times out': {
    endings: {
      stalls: { act: stay },
      'half-closes and stalls': { act: ({ socket }) => socket.end() },
    },
    check: (run) => run.expectTimedOut(),
  },
  'loses its backend': {
    appliesTo: ({ backend }) => backend !== undefined,
    endings: { 'reads on': { act: (call) => call.finish() } },
    check: (run) => run.expectEndedWithBackend(),
  },
};

const cellsOf = (operation, { endings }) =>
  operation.over
    .flatMap((protocol) =>
      Object.entries(endings).map(([name, ending]) => ({
        ...ending,
        name: `${protocol}: ${name}`,
        protocol: protocols[protocol],
      })),
    )
    .filter(
      ({ name, protocol, appliesTo = () => true }) =>
        appliesTo(protocol) && selectedCells.test(name),
    );

/** Returns a function for each group of endings that the operation can have. */
export const runsOf = (operation) =>
  Object.entries(groups)
    .filter(([, { appliesTo = () => true }]) => appliesTo(operation))
    .map(([name, group]) => ({ name, group, cells: cellsOf(operation, group) }))
    .filter(({ cells }) => cells.length > 0)
    .map(({ name, group, cells }) => [name, (server) => runCells(server, operation, group, cells)]);

async function runCells(server, operation, group, cells) {
  server.closeIdleConnections();
  await eventually(async () => expect(await server.run('clientPorts')).toEqual([]));
  const idle = await server.usage();
  const run = new Run(server, operation);
  try {
    await run.start(cells, idle);
    for (const call of run.calls) call.act(call);
    await group.check(run);
  } finally {
    run.calls.forEach(disconnect);
    await run.unblock();
  }
  await eventually(async () => {
    await run.expectDisconnected();
    expect(growth(idle, await server.usage())).toEqual({});
  });
  expect(await server.run('takeErrors')).toEqual([]);
}
