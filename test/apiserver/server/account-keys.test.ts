// Tests how ServiceAccount signing keys are persisted, shared and configured.
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { AccountTokens } from '../../../apiserver/auth/authentication/service-account/token-authenticator.js';
import { openAccountTokens } from '../../../apiserver/server/auth/service-account-keys.js';
import { configOfOptions } from '../../../apiserver/flags/library-options.js';
import type { Cluster } from '../../../apiserver/index.js';
import { newKey } from '../../../apiserver/pki/certificates.js';
import { start } from '../../support/cluster-in-process.js';
import { Interruption } from '../../support/interrupted-store.js';
import { PatientClock } from '../../support/deferred-timer-clock.js';
import { Desk } from '../../support/rest-fixture.js';

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-keys-'));
});
afterAll(() => rm(folder, { recursive: true }));

const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } };

async function tokenOf(cluster: Cluster): Promise<string> {
  const asked = { kind: 'TokenRequest' };
  const answer = await cluster.client().subresource(account, 'token').create(asked);
  // Safe because the response is a TokenRequest.
  return (answer as unknown as { status: { token: string } }).status.token;
}

/** Returns the TokenReview status for the token. */
async function reviewed(cluster: Cluster, token: string): Promise<unknown> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  const answer: object = await cluster.client().create(review);
  return (answer as { status: unknown }).status; // Safe because the response is a TokenReview.
}

describe('the ServiceAccount signing key', () => {
  it('survives a restart', async () => {
    const options = { dataDir: join(folder, 'data') };
    const first = await start(options);
    const token = await tokenOf(first);
    await first.stop();
    expect(await reviewed(await start(options), token)).toMatchObject({ authenticated: true });
  });

  it('stays valid after rotation, until the server starts with a different key', async () => {
    const clock = new PatientClock(5_000);
    const options = { dataDir: join(folder, 'robbed'), clock };
    const path = join(options.dataDir, 'pki', 'service-account.key');
    const first = await start(options);
    const tokens = [await tokenOf(first)];
    await writeFile(path, newKey());
    while (tokens.length < 2) {
      clock.pass(5_000);
      await new Promise((resolve) => setImmediate(resolve));
      const token = await tokenOf(first);
      if (token.split('.')[0] !== tokens[0]?.split('.')[0]) tokens.push(token);
    }
    await first.stop();
    const reviewedAfterStart = async (): Promise<readonly unknown[]> => {
      const cluster = await start(options);
      const verdicts = await Promise.all(tokens.map((token) => reviewed(cluster, token)));
      await cluster.stop();
      return verdicts;
    };
    const [good, bad] = [{ authenticated: true }, { error: expect.stringContaining('no keys') }];
    expect(await reviewedAfterStart()).toMatchObject([good, good]);
    await rm(join(options.dataDir, 'pki'), { recursive: true });
    expect(await reviewedAfterStart()).toMatchObject([bad, bad]);
  });

  it('is trusted by other servers that share the store', async () => {
    const desk = await new Desk().open();
    const { metadata } = await desk.create({ resource: 'serviceaccounts', body: account });
    const enter = async (): Promise<AccountTokens> => {
      const accountTokens = new AccountTokens(desk.deps.accountTokens.rules, desk.clock);
      const config = configOfOptions({ etcdServers: ['http://127.0.0.1:1'] });
      const ground = {
        ...{ store: desk.store, clock: desk.clock, lifetime: { signal: desk.signal } },
        ...{
          log: () => undefined,
          credentials: {
            tokens: [],
            clientAuthorities: [],
            proxyAuthorities: [],
            serving: undefined,
          },
        },
      };
      await openAccountTokens(config, ground, { ...desk.deps, accountTokens });
      return accountTokens;
    };
    const [one, other] = [await enter(), await enter()];
    const now = desk.clock.now() / 1000;
    const token = await other.issue({
      ...{ id: 'a', audiences: ['api'], issuedAt: now, notBefore: now, expiresAt: now + 600 },
      ...{ namespace: 'default', account: { name: 'default', uid: metadata.uid ?? '' } },
    });
    // Wait until the first server has loaded the key of the second.
    while (one.keys.all.length < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(await one.authenticate(token)).toMatchObject({ type: 'user' });
    await desk.close();
  });

  it('is rotated only once the new key can be published to the store', async () => {
    const path = join(folder, 'changing');
    await writeFile(path, newKey());
    const interruption = new Interruption();
    const desk = await new Desk(undefined, interruption.around).open();
    const accountTokens = new AccountTokens(desk.deps.accountTokens.rules, desk.clock);
    const log: string[] = [];
    const config = configOfOptions({
      etcdServers: ['http://127.0.0.1:1'],
      serviceAccountSigningKeyFile: path,
    });
    const ground = {
      ...{ store: desk.store, clock: desk.clock, lifetime: { signal: desk.signal } },
      log: (message: string) => log.push(message),
      credentials: { tokens: [], clientAuthorities: [], proxyAuthorities: [], serving: undefined },
    };
    await openAccountTokens(config, ground, { ...desk.deps, accountTokens });
    const first = accountTokens.keys.signing.id;
    const untilTold = async (message: string): Promise<void> => {
      while (!log.includes(message)) {
        desk.clock.advance(5_000);
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    interruption.begin();
    await writeFile(path, newKey());
    await untilTold('failed to reload file');
    expect(accountTokens.keys.signing.id).toBe(first);
    interruption.end();
    await untilTold('file reloaded');
    expect(accountTokens.keys.signing.id).not.toBe(first);
    await desk.close();
  });

  it('can come from a file, and additional verification keys can be configured', async () => {
    const pairs = {
      rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
      elliptic: generateKeyPairSync('ec', { namedCurve: 'P-384' }),
    };
    for (const [name, { privateKey, publicKey }] of Object.entries(pairs)) {
      await writeFile(join(folder, name), privateKey.export({ type: 'pkcs8', format: 'pem' }));
      await writeFile(
        join(folder, `${name}.pub`),
        publicKey.export({ type: 'spki', format: 'pem' }),
      );
    }
    const signing = (name: string) => start({ serviceAccountSigningKeyFile: join(folder, name) });
    const tokens = [await tokenOf(await signing('rsa')), await tokenOf(await signing('elliptic'))];
    const headers = tokens.map((token) =>
      Buffer.from(token.split('.')[0] ?? '', 'base64url').toString(),
    );
    expect(headers).toEqual([
      expect.stringContaining('"alg":"RS256"'),
      expect.stringContaining('"alg":"ES384"'),
    ]);
    const serviceAccountKeyFile = ['rsa.pub', 'elliptic.pub'].map((name) => join(folder, name));
    const [knowing, strange] = [await start({ serviceAccountKeyFile }), await start()];
    for (const token of tokens) {
      // The signature is valid, but the ServiceAccount belongs to another cluster.
      const error = expect.stringContaining('does not match claim');
      expect(await reviewed(knowing, token)).toMatchObject({ error });
      const unknown = '[invalid bearer token, invalid signature, no keys found]';
      expect(await reviewed(strange, token)).toMatchObject({ error: unknown });
    }
    const none = { serviceAccountKeyFile: [join(folder, 'none')] };
    await expect(start(none)).rejects.toThrow('serviceAccountKeyFile');
  });
});
