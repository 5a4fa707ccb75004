// Tests the audit log writer, including backpressure from a slow disk.
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { AuditLog } from '../../../../apiserver/http/audit/audit-log.ts';
import { compileAuditPolicy, defaultPolicy } from '../../../../apiserver/http/audit/policy.ts';
import { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { audit } from '../../../../apiserver/http/filters/audit.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

interface Event {
  readonly responseObject?: { readonly data: string };
  readonly annotations?: object;
}

const policy = compileAuditPolicy(defaultPolicy);
const clock = new SteppedClock(0);

it('truncates large objects under backpressure instead of dropping events', async () => {
  const lines: string[] = [];
  let resume = (): void => undefined;
  const sink = new Writable({
    decodeStrings: false,
    write: (line: string, _encoding, done) => {
      lines.push(line);
      if (lines.length > 1) done();
      else resume = done;
    },
  });
  const auditing = { level: 'RequestResponse', omitted: ['RequestReceived'] } as const;
  const log = new AuditLog(sink, () => ({ ...auditing, omitsManagedFields: false }), clock);
  const read = (data: string): void => {
    const request = new IncomingMessage(new TLSSocket(new Socket()));
    request.url = '/version';
    const context = new RequestContext(
      request,
      new ServerResponse(request),
      new SteppedClock(0),
      new Memory(),
    );
    void audit(log)(context);
    context.record?.recordResponse(Buffer.from(JSON.stringify({ data })));
    context.response.emit('close');
  };
  for (let count = 0; count < 30; count++) read('x'.repeat(1_000_000));
  read('short');
  resume();
  await log.close();
  expect(log.dropped).toBe(0);
  // Safe because each line is one audit event.
  const events = lines.map((line) => JSON.parse(line) as Event);
  expect(events).toHaveLength(31);
  expect(events.at(-2)).not.toHaveProperty('responseObject');
  expect(events.at(-2)?.annotations).toEqual({ 'audit.k8s.io/truncated': 'true' });
  expect(events.at(-1)?.responseObject).toEqual({ data: 'short' });
});

it('gives events within one millisecond increasing timestamps', () => {
  const log = new AuditLog(new Writable(), policy, clock);
  expect([5, 5, 5, 6].map((ms) => log.stamp(ms).slice(-8))).toEqual([
    '.005000Z',
    '.005001Z',
    '.005002Z',
    '.006000Z',
  ]);
});

it('refuses requests above 16 MiB, and drops only the events that bypass the refusal', () => {
  const sink = new Writable({ decodeStrings: false, write() {} });
  const log = new AuditLog(sink, policy, clock);
  const line = 'x'.repeat(8 * 2 ** 20);
  log.write(line);
  expect(log.maxObjectChars).toBe(Infinity);
  log.write(line);
  log.admit();
  log.write('x');
  expect(() => log.admit()).toThrow('the audit log is stalled');
  log.writeIfPossible(line);
  log.writeIfPossible('dropped');
  log.write(line);
  expect(sink.writableLength).toBe(4 * line.length + 1);
  expect([log.maxObjectChars, log.rejected, log.dropped]).toEqual([8192, 1, 1]);
});

it('counts the event whose write fails and those after it, and still closes', async () => {
  const sink = new Writable({ write: (_line, _encoding, done) => done(new Error('disk full')) });
  const log = new AuditLog(sink, policy, clock);
  log.write('first');
  await new Promise((resolve) => sink.on('close', resolve));
  log.write('second');
  await log.close();
  expect(log.dropped).toBe(2);
});

/** Returns a log whose sink finishes one write at each call of `finishWrite`. */
function openSlowLog() {
  const callbacks = [];
  const sink = new Writable({ write: (_line, _encoding, done) => callbacks.push(done) });
  const results = [];
  const log = new AuditLog(sink, policy, clock);
  const writeAndFlush = (name) => {
    log.write(name);
    void log.flush().then((result) => results.push(`${name} ${result}`));
  };
  return { log, results, writeAndFlush, finishWrite: () => callbacks.shift()() };
}

it('flush waits for the events before it, however long a log takes that makes progress', async () => {
  const { log, results, writeAndFlush, finishWrite } = openSlowLog();
  const names = ['a', 'b', 'c'];
  for (const name of names) writeAndFlush(name);
  for (const count of [0, 1, 2]) {
    clock.advance(4999);
    await setImmediate();
    expect(results).toEqual(names.slice(0, count).map((name) => `${name} written`));
    log.admit();
    finishWrite();
  }
});

it('flush gives up after 5 s without progress, and requests are refused until a write ends', async () => {
  const { log, results, writeAndFlush, finishWrite } = openSlowLog();
  writeAndFlush('a');
  clock.advance(5000);
  writeAndFlush('b');
  expect(() => log.admit()).toThrow('the audit log is stalled');
  finishWrite();
  log.admit();
  writeAndFlush('c');
  finishWrite();
  finishWrite();
  await setImmediate();
  expect(results).toEqual(['a stalled', 'b stalled', 'c written']);
});

it('waits only for tracked work that is pending', async () => {
  const log = new AuditLog(new Writable(), policy, clock);
  await log.track(Promise.resolve('earlier'));
  void log.track(Promise.resolve('pending'));
  expect(await log.settled()).toEqual([{ status: 'fulfilled', value: 'pending' }]);
});
