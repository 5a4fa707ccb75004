import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TraceMark } from '../../../store/index.ts';
import { selectRequestMarks } from '../../support/servers/request-marks.ts';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

describe('trace', () => {
  let server: TestServer;

  beforeAll(async () => {
    server = await TestServer.start();
  });
  afterAll(() => server.stop());

  it('traces a create from the socket through the Raft log to its watchers', async () => {
    const watching = get(server.options(`${configmaps}?watch=1`));
    await once(watching, 'response');
    const marks: TraceMark[] = [];
    const ended = new Promise<void>((resolve) => {
      server.server.trace.listen((marked) => {
        marks.push(marked);
        if (marked.mark === 'closed') resolve();
      });
    });
    await server.post(configmaps, configMap('seen'), { 'Audit-Id': 'create-1' });
    await ended;
    watching.destroy();
    const requestMarks = selectRequestMarks('create-1', marks);
    expect(
      requestMarks.map((each) => (each.mark === 'filterPassed' ? each.name : each.mark)),
    ).toEqual([
      'received',
      'metrics',
      'request info',
      'deadline',
      'authentication',
      'audit',
      'impersonation',
      'fairness',
      'authorization',
      'read-only history',
      'breakpoint',
      'bodyReceived',
      'defaulted',
      'mutated',
      'validated',
      'txnSubmitted',
      'proposed',
      'entryAppended',
      'entrySynced',
      'committed',
      'applied',
      'entryApplied',
      'delivered',
      'responded',
      'closed',
    ]);
    expect(requestMarks).toContainEqual(
      expect.objectContaining({
        mark: 'delivered',
        key: '/registry/configmaps/default/seen',
        watchers: 1,
      }),
    );
  });
});

// Tests /debug/trace on a real server, validating its output against the Trace Event Format.
describe('/debug/trace', () => {
  let server: TestServer;
  const tokens = join(tmpdir(), `frontdesk-trace-${process.pid}`);

  beforeAll(async () => {
    await writeFile(tokens, 'token-of-ada,ada,1\n');
    server = await TestServer.start([
      `--token-auth-file=${tokens}`,
      '--authorization-mode=AlwaysAllow',
    ]);
  });
  afterAll(() => server.stop());

  interface Event {
    readonly name: string;
    readonly ph: 'X' | 'b' | 'e' | 'i' | 'M';
    readonly pid: number;
    readonly tid: number;
    readonly ts: number;
    readonly dur: number;
    readonly id?: string;
    readonly cat?: string;
    readonly args?: Readonly<Record<string, unknown>>;
  }

  /** The required fields (with their types) and the optional fields of each event phase. */
  const phaseFields: Readonly<
    Record<string, { must: Record<string, string>; may: readonly string[] }>
  > = {
    X: { must: { ts: 'number', dur: 'number' }, may: ['args'] },
    b: { must: { ts: 'number', id: 'string', cat: 'string' }, may: ['args'] },
    e: { must: { ts: 'number', id: 'string', cat: 'string' }, may: [] },
    i: { must: { ts: 'number', s: 'string' }, may: ['args'] },
    M: { must: { args: 'object' }, may: [] },
  };
  const common = { name: 'string', ph: 'string', pid: 'number', tid: 'number' };

  /**
   * Parses a trace. Throws on invalid fields or timestamps, overlapping slices and unmatched pairs.
   */
  function strictlyParsed(text: string): readonly Event[] {
    // Safe because the shape is checked below.
    const file = JSON.parse(text) as { traceEvents: Event[] };
    expect(Object.keys(file)).toEqual(['displayTimeUnit', 'traceEvents']);
    const open = new Map<string, Event>();
    const rows = new Map<string, Event[]>();
    for (const event of file.traceEvents) {
      const fields = phaseFields[event.ph];
      if (fields === undefined) throw new Error(`there is no phase ${event.ph}`);
      const must = { ...common, ...fields.must };
      const types = Object.entries(event).map(([name, value]) => [name, typeof value]);
      expect(Object.fromEntries(types)).toMatchObject(must);
      for (const name of Object.keys(event))
        expect([...Object.keys(must), ...fields.may]).toContain(name);
      if (event.ph !== 'M') expect(Number.isSafeInteger(event.ts) && event.ts >= 0).toBe(true);
      if (event.ph === 'b') open.set(`${event.cat} ${event.id}`, event);
      if (event.ph === 'e') expect(open.delete(`${event.cat} ${event.id}`)).toBe(true);
      const row = `${event.pid}/${event.tid}`;
      if (event.ph === 'X') rows.set(row, [...(rows.get(row) ?? []), event]);
    }
    expect(open.size).toBe(0);
    for (const row of rows.values()) expectNested(row);
    return file.traceEvents;
  }

  function expectNested(slices: readonly Event[]): void {
    const ends: number[] = [];
    const byStart = [...slices].sort((a, b) => a.ts - b.ts || b.dur - a.dur);
    for (const { ts, dur } of byStart) {
      while ((ends.at(-1) ?? Infinity) <= ts) ends.pop();
      expect(ts + dur).toBeLessThanOrEqual(ends.at(-1) ?? Infinity);
      ends.push(ts + dur);
    }
  }

  const begin = (seconds: number): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      get(server.options(`/debug/trace?seconds=${seconds}`), resolve).once('error', reject);
    });

  it('records each request, its stages and the disk activity', async () => {
    // Warm up, because the first request is slow.
    await server.post(configmaps, configMap('before'));
    const response = await begin(2);
    const ended = once(response, 'end');
    let text = '';
    response.setEncoding('utf8').on('data', (part: string) => (text += part));
    await Promise.all(
      ['a', 'b', 'c'].map((name) =>
        server.post(configmaps, configMap(name), { 'Audit-Id': `of-${name}` }),
      ),
    );
    await ended;
    const events = strictlyParsed(text);
    const request = events.find(({ ph, args }) => ph === 'X' && args?.['audit-id'] === 'of-a');
    expect(request).toMatchObject({
      name: `POST ${configmaps}`,
      args: { code: 201, user: 'kubernetes-admin', key: '/registry/configmaps/default/a' },
    });
    const { pid, tid, ts, dur } = request ?? { pid: 0, tid: 0, ts: 0, dur: 0 };
    const steps = events.filter(
      (event) =>
        event !== request &&
        event.ph === 'X' &&
        event.pid === pid &&
        event.tid === tid &&
        event.ts >= ts &&
        event.ts + event.dur <= ts + dur,
    );
    expect(steps.map(({ name }) => name)).toEqual([
      'authentication and authorization',
      'defaults and admission',
      'validation',
      'transaction',
      'raft commit',
      'state',
      'answer',
      'sending',
    ]);
    expect(events.map(({ name }) => name)).toContain('disk of default');
  });

  it('is restricted to administrators', async () => {
    const headers = { Authorization: 'Bearer token-of-ada' };
    const { code, json } = await server.request('/debug/trace', { asAdmin: false, headers });
    expect(code).toBe(403);
    expect(json['message']).toMatch(/^forbidden: User "ada" cannot get path "\/debug\/trace"/);
  });

  it.each(['0', '301', '-1', 'long', '1.5'])('rejects seconds=%s', async (seconds) => {
    expect(await server.request(`/debug/trace?seconds=${seconds}`)).toMatchObject({ code: 400 });
  });

  it('stops tracing when the client disconnects', async () => {
    const response = await begin(60);
    expect(server.server.trace.mark).toBeDefined();
    response.destroy();
    while (server.server.trace.mark !== undefined) await server.request('/version');
    expect(server.server.trace.mark).toBeUndefined();
  });
});
