import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  createCa,
  createClientCertificate,
  type KeyPair,
} from '../../../../apiserver/pki/certificates.ts';
import { publishAndWatch } from '../../../../cluster/server/certs/shared-ca-bundle.ts';
import type { RangeResult } from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const nowMs = Date.UTC(2026, 0, 1);
const dayMs = 24 * 3600 * 1000;
const clock = new SteppedClock(nowMs);
const createTestCa = (name: string, days = 10): KeyPair =>
  createCa(name, { notBeforeMs: nowMs - dayMs, notAfterMs: nowMs + days * dayMs });

const tempDir = mkdtempSync(join(tmpdir(), 'frontdesk-trust-'));
let serial = 0;
afterAll(() => {
  rmSync(tempDir, { recursive: true });
});

let lifetime = new AbortController();
afterEach(() => {
  lifetime.abort();
  lifetime = new AbortController();
});

const store = () => openInMemoryStore(clock);
const share = (
  shared: ReturnType<typeof store>,
  own: KeyPair,
  onChange: (all: readonly string[]) => void = () => undefined,
  root = '/registry',
  more: { readonly dataDir?: string | undefined; readonly signal?: AbortSignal } = {},
) =>
  publishAndWatch({
    store: shared,
    clock,
    signal: lifetime.signal,
    root,
    getOwnPem: () => own.certificate,
    onChange,
    dataDir: join(tempDir, `${serial++}`),
    log: () => undefined,
    ...more,
  });

const leasesOf = ({ kvs }: RangeResult): bigint[] => kvs.map(({ lease }) => lease);

async function passMinutes(minutes: number): Promise<void> {
  for (let tens = 0; tens < minutes * 6; tens++) {
    clock.advance(10_000);
    for (let turns = 0; turns < 5; turns++) await nextTurn();
  }
}

describe('servers that share a store', () => {
  it("trust each other's CAs, list their own first, and are notified of new ones", async () => {
    const shared = store();
    const [first, second] = [createTestCa('first'), createTestCa('second')];
    let onChange: (all: readonly string[]) => void = () => undefined;
    const news = new Promise<readonly string[]>((resolve) => {
      onChange = resolve;
    });
    expect(await share(shared, first, onChange)).toEqual([first.certificate]);
    expect(await share(shared, second)).toEqual([second.certificate, first.certificate]);
    expect(await news).toEqual([first.certificate, second.certificate]);
    const { revision } = await shared.status();
    await share(shared, first);
    expect((await shared.status()).revision).toBe(revision);
  });

  it('without a data directory publish their CA only while they run', async () => {
    const shared = store();
    const [living, next] = [createTestCa('living'), createTestCa('next')];
    await share(shared, living, undefined, undefined, { dataDir: undefined });
    // Simulate a lease that expired during a long partition from the store.
    const [lost] = await shared
      .range({ key: Uint8Array.of(0), end: Uint8Array.of(0) })
      .then(leasesOf);
    await shared.revokeLease(lost ?? 0n);
    for (let start = 0; start < 70; start++) {
      const end = new AbortController();
      const own = createTestCa(`start ${start}`);
      await share(shared, own, undefined, undefined, { dataDir: undefined, signal: end.signal });
      end.abort();
    }
    await passMinutes(5);
    const known = await share(shared, next);
    const names = known.map((pem) => new X509Certificate(pem).subject);
    expect(names).toEqual(['CN=next', 'CN=living']);
  });

  it('withdraw their old CA when they restart with a new one, and notify the others', async () => {
    const shared = store();
    const [stolen, next, other] = [
      createTestCa('stolen'),
      createTestCa('next'),
      createTestCa('other'),
    ];
    const [dataDir, end] = [join(tempDir, 'robbed'), new AbortController()];
    await share(shared, stolen, undefined, undefined, { dataDir, signal: end.signal });
    let known = await share(shared, other, (all) => (known = all));
    expect(known).toContain(stolen.certificate);
    end.abort();
    const own = await share(shared, next, undefined, undefined, { dataDir });
    expect(own).toEqual([next.certificate, other.certificate]);
    while (!known.includes(next.certificate)) await nextTurn();
    expect(known).toEqual([other.certificate, next.certificate]);
  });

  it("withdraw a lost server's CA when one restarts with a new CA, and publish theirs again", async () => {
    const shared = store();
    const [stolen, next, lost, running] = ['stolen', 'next', 'lost', 'running'].map((name) =>
      createTestCa(name),
    );
    const [dataDir, end] = [join(tempDir, 'beside a lost server'), new AbortController()];
    await share(shared, lost, undefined, undefined, { signal: end.signal });
    await share(shared, stolen, undefined, undefined, { dataDir, signal: end.signal });
    let known = await share(shared, running, (all) => (known = all));
    end.abort();
    await passMinutes(1);
    expect(known).toContain(lost.certificate);
    let own = await share(shared, next, (all) => (own = all), undefined, { dataDir });
    await passMinutes(1);
    expect(own).toEqual([next.certificate, running.certificate]);
    expect(known).toEqual([running.certificate, next.certificate]);
    const everything = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
    expect(new Set(leasesOf(await shared.range(everything)))).toEqual(new Set([0n]));
  });

  it("keep a stopped server's CA when one restarts with the same CA", async () => {
    const shared = store();
    const [own, stopped] = [createTestCa('own'), createTestCa('stopped')];
    const [dataDir, end] = [join(tempDir, 'unchanged'), new AbortController()];
    await share(shared, stopped, undefined, undefined, { signal: end.signal });
    await share(shared, own, undefined, undefined, { dataDir, signal: end.signal });
    end.abort();
    const known = await share(shared, own, undefined, undefined, { dataDir });
    expect(known).toEqual([own.certificate, stopped.certificate]);
  });

  it('withdraw nothing under one prefix when they start with another', async () => {
    const shared = store();
    const [own, next, other] = ['own', 'next', 'other'].map((name) => createTestCa(name));
    const dataDir = join(tempDir, 'mistyped');
    const startAndStop = async (ca, root) => {
      const end = new AbortController();
      const known = await share(shared, ca, undefined, root, { dataDir, signal: end.signal });
      end.abort();
      return known;
    };
    await startAndStop(own, '/registry');
    await startAndStop(own, '/other');
    expect(await share(shared, other)).toEqual([other.certificate, own.certificate]);
    expect(await startAndStop(next, '/registry')).toEqual([next.certificate, other.certificate]);
  });

  it('withdraw a replaced CA again after a restore has brought it back, and only then', async () => {
    const [shared, restored] = [store(), store()];
    const [stolen, next] = [createTestCa('stolen'), createTestCa('next')];
    const dataDir = join(tempDir, 'restored');
    const startAndStop = async (target, own) => {
      const end = new AbortController();
      const known = await share(target, own, undefined, undefined, { dataDir, signal: end.signal });
      end.abort();
      return known;
    };
    await startAndStop(restored, stolen);
    await startAndStop(shared, stolen);
    await startAndStop(shared, next);
    const { revision } = await shared.status();
    await startAndStop(shared, next);
    expect((await shared.status()).revision).toBe(revision);
    expect(await startAndStop(restored, next)).toEqual([next.certificate]);
  });

  it('republish their CA if another server with the same CA withdraws it', async () => {
    const shared = store();
    const [same, next] = [createTestCa('same'), createTestCa('next')];
    const [dataDir, end] = [join(tempDir, 'first'), new AbortController()];
    await share(shared, same, undefined, undefined, { dataDir, signal: end.signal });
    await share(shared, same);
    end.abort();
    let known: readonly string[] = [];
    await share(shared, next, (all) => (known = all), undefined, { dataDir });
    // This notification arrives after all earlier ones.
    await share(shared, createTestCa('last'));
    while (known.length < 3) await nextTurn();
    expect(known).toContain(same.certificate);
  });

  it.each(['was running', 'was stopped'])(
    'stop trusting a withdrawn CA when its last user is gone, which %s at the withdrawal',
    async (state) => {
      const shared = store();
      const [stolen, next] = [createTestCa('stolen'), createTestCa('next')];
      const dataDir = join(tempDir, `replaced-${serial++}`);
      const [first, last] = [new AbortController(), new AbortController()];
      const startLast = () => share(shared, stolen, undefined, undefined, { signal: last.signal });
      await share(shared, stolen, undefined, undefined, { dataDir, signal: first.signal });
      if (state === 'was running') await startLast();
      first.abort();
      let known: readonly string[] = [];
      known = await share(shared, next, (all) => (known = all), undefined, { dataDir });
      if (state === 'was stopped') await startLast();
      await passMinutes(2);
      expect(known).toEqual([next.certificate, stolen.certificate]);
      last.abort();
      await passMinutes(2);
      expect(known).toEqual([next.certificate]);
    },
  );

  it('republish their CA permanently if the operator has deleted all entries', async () => {
    const shared = store();
    const everything = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
    await share(shared, createTestCa('own'));
    await shared.txn({ compare: [], success: [{ type: 'delete', ...everything }], failure: [] });
    await passMinutes(1);
    expect(leasesOf(await shared.range(everything))).toEqual([0n]);
  });

  it('never publish private keys', async () => {
    const shared = store();
    await share(shared, createTestCa('own'));
    const all = await shared.range({ key: Uint8Array.of(0), end: Uint8Array.of(0) });
    const texts = all.kvs.map(({ value }) => new TextDecoder().decode(value)).join('');
    expect(texts).toContain('BEGIN CERTIFICATE');
    expect(texts).not.toContain('PRIVATE KEY');
  });

  it('ignore leaf, expired and malformed certificates, and CAs under another key prefix', async () => {
    const shared = store();
    const own = createTestCa('own');
    const leaf = createClientCertificate(
      own,
      { commonName: 'x' },
      { notBeforeMs: nowMs, notAfterMs: nowMs + dayMs },
    );
    const expired = createTestCa('past', -0.5);
    for (const [name, text] of Object.entries({
      a: leaf.certificate,
      b: expired.certificate,
      c: 'x',
    })) {
      const key = new TextEncoder().encode(`/registry/.authorities/${name}`);
      const value = new TextEncoder().encode(text);
      await shared.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
    }
    await share(shared, createTestCa('elsewhere'), undefined, '/other');
    expect(await share(shared, own)).toEqual([own.certificate]);
  });
});
