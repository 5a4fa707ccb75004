import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { openEncryption } from '../../../../cluster/server/storage-backend/encryption.ts';
import { MemberSharedSettings } from '../../../../cluster/server/storage-backend/shared-settings.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { until } from '../../../support/until.ts';

const configOf = (...argv) =>
  parseFlags(['--name=b', '--listen-peer-urls=http://127.0.0.1:2380', ...argv]);
const settingsOf = (...argv) => new MemberSharedSettings(configOf(...argv), undefined);

describe('the comparison of flags', () => {
  it.each([
    ['--etcd-prefix=/other', true, "its --etcd-prefix is /other, and b's is /registry"],
    [
      '--authorization-mode=AlwaysDeny',
      false,
      "its --authorization-mode is AlwaysDeny, and b's is RBAC",
    ],
    ['--token-auth-file=x', false, "its --token-auth-file is set, and b's is not set"],
  ])('finds %s, which must agree: %s', (flag, mustAgree, text) => {
    expect(settingsOf().compare(settingsOf(flag).read())).toEqual([{ mustAgree, text }]);
  });

  it.each([
    ['--audit-log-path=audit.log', '--audit-log-path is set'],
    ['--kubelet-certificate-authority=ca.crt', '--kubelet-certificate-authority is set'],
    ['--tls-san=lb.example.test', "its --tls-san has lb.example.test, and b's does not"],
  ])('finds %s', (flag, text) => {
    expect(settingsOf().compare(settingsOf(flag).read())).toEqual([
      { mustAgree: false, text: expect.stringContaining(text) },
    ]);
  });

  it('finds another order of issuers, of which the first signs', () => {
    const [ours, theirs] = [
      ['x', 'y'],
      ['y', 'x'],
    ].map((hosts) =>
      settingsOf(...hosts.map((host) => `--service-account-issuer=https://${host}`)),
    );
    expect(ours.compare(theirs.read()).map(({ text }) => text)).toEqual([
      "its --service-account-issuer, in order, is https://y,https://x, and b's is https://x,https://y",
    ]);
  });

  it.each([
    ['lb.test', 'lb.test', []],
    ['lb.test,b.example.test,10.1.0.2', 'api-a.example.test,10.1.0.1,lb.test,localhost', []],
    ['a.example.test,b.example.test', 'a.example.test,b.example.test', []],
    [
      '10.1.0.10,b.example.test',
      'a.example.test',
      ["its --tls-san lacks 10.1.0.10, which b's has"],
    ],
    [
      'new.test',
      'old.test',
      [
        "its --tls-san has old.test, and b's does not",
        "its --tls-san lacks new.test, which b's has",
      ],
    ],
  ])("compares b's --tls-san=%s with a's %s, except for their own names", (ours, theirs, texts) => {
    const a = settingsOf('--name=a', '--advertise-address=10.1.0.1', `--tls-san=${theirs}`);
    const b = settingsOf('--advertise-address=10.1.0.2', `--tls-san=${ours}`);
    expect(b.compare(a.read()).map(({ text }) => text)).toEqual(texts);
  });

  it('ignores local flags, and settings that only one release knows', () => {
    const { 'event-ttl': _, ...theirs } = settingsOf('--secure-port=1', '--data-dir=x').read();
    expect(settingsOf().compare({ ...theirs, 'future-flag': 'on' })).toEqual([]);
  });

  it("lets a joining member take the store's layout, unless it asks for another", () => {
    const running = settingsOf();
    running.adoptLayout('kubernetes');
    expect(settingsOf().compare(running.read())).toEqual([]);
    running.adoptLayout('frontdesk');
    const joining = settingsOf('--storage-layout=kubernetes');
    expect(joining.compare(running.read())).toMatchObject([{ mustAgree: true }]);
  });
});

describe('the comparison of encryption', () => {
  const secretOf = (letter) => btoa(letter.repeat(32));
  /** `aesgcm:key1:x` is a key whose secret repeats the letter x. A lone letter is an AES-GCM key. */
  function providerOf(text) {
    if (text === 'identity') return { identity: {} };
    const [cipher, name, letter] = text.includes(':') ? text.split(':') : ['aesgcm', text, text];
    return { [cipher]: { keys: [{ name, secret: secretOf(letter) }] } };
  }
  const fileOf = (entries) =>
    JSON.stringify({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'EncryptionConfiguration',
      resources: Object.entries(entries).map(([resource, keys]) => ({
        resources: [resource],
        providers: keys.split(' ').map(providerOf),
      })),
    });
  async function open(entries) {
    const config = configOf(...(entries ? ['--encryption-provider-config=file'] : []));
    const encryption = await openEncryption(config, {
      encryptionConfig: entries && fileOf(entries),
    });
    return { encryption, settings: new MemberSharedSettings(config, encryption) };
  }
  const compare = async (ours, theirs) =>
    (await open(ours)).settings.compare((await open(theirs)).settings.read());

  it.each([
    [undefined, { secrets: 'x identity' }, 'it encrypts secrets, and b does not'],
    [{ secrets: 'x identity' }, undefined, 'it does not encrypt secrets, and b does'],
    [{ secrets: 'identity x' }, { secrets: 'x identity' }, 'it encrypts secrets, and b does not'],
    [{ secrets: 'x' }, { secrets: 'y x' }, 'it encrypts secrets with a key that b lacks'],
    [{ secrets: 'y x' }, { secrets: 'x' }, 'it lacks the key with which b encrypts secrets'],
    [{ secrets: 'aesgcm:x:y' }, { secrets: 'x' }, 'a key that b lacks'],
    [{ secrets: 'aesgcm:y:x' }, { secrets: 'x' }, 'a key that b lacks'],
    [{ secrets: 'aescbc:x:x' }, { secrets: 'x' }, 'a key that b lacks'],
    [{ secrets: 'x y' }, { secrets: 'x', configmaps: 'x' }, 'it encrypts configmaps'],
    [{ secrets: 'x' }, { '*.': 'x' }, 'it encrypts *., and b does not'],
    [{ '*.*': 'x' }, { events: 'identity', '*.*': 'x' }, 'it does not encrypt events'],
  ])('%j may not join %j', async (ours, theirs, text) => {
    const [difference] = await compare(ours, theirs);
    expect(difference).toEqual({ mustAgree: true, text: expect.stringContaining(text) });
    expect(difference.text).toContain('--encryption-provider-config');
  });

  it.each([
    [{ secrets: 'x y' }, { secrets: 'x' }],
    [{ secrets: 'y x' }, { secrets: 'x y' }],
    [undefined, { secrets: 'identity x' }],
  ])('%j may join %j, with a warning', async (ours, theirs) => {
    expect(await compare(ours, theirs)).toMatchObject([{ mustAgree: false }]);
  });

  it.each([
    [
      { secrets: 'x', configmaps: 'y' },
      { configmaps: 'y', secrets: 'x' },
    ],
    [{ '*.*': 'x' }, { secrets: 'x', '*.*': 'x' }],
    [undefined, { secrets: 'identity' }],
  ])('%j has the same effect as %j', async (ours, theirs) => {
    expect(await compare(ours, theirs)).toEqual([]);
  });

  it("publishes no secret, and not the keys that a lesson puts in place of the file's", async () => {
    const { encryption, settings } = await open({ secrets: 'identity x' });
    const before = settings.read();
    expect(JSON.stringify(before)).not.toMatch(/xxxx|eHh4|7878/);
    await encryption.reconfigure(fileOf({ secrets: 'x identity' }));
    expect(settings.compare(before)).toEqual([]);
  });

  it('follows a reload of the file', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'frontdesk-keys-'));
    const stopping = new AbortController();
    onTestFinished(() => {
      stopping.abort();
      rmSync(directory, { recursive: true });
    });
    const path = join(directory, 'keys.json');
    writeFileSync(path, fileOf({ secrets: 'x' }));
    const flag = '--encryption-provider-config';
    const config = configOf(`${flag}=${path}`, `${flag}-automatic-reload=true`);
    const clock = new SteppedClock();
    const deps = { clock, log: () => undefined, signal: stopping.signal };
    const settings = new MemberSharedSettings(config, await openEncryption(config, deps));
    const before = settings.read();
    writeFileSync(path, fileOf({ secrets: 'y' }));
    await until(() => {
      clock.advance(60_000);
      return settings.compare(before).length > 0;
    });
    const [{ text }] = settings.compare(before);
    expect(text).toBe(`it encrypts secrets with a key that b lacks (${flag})`);
  });
});
