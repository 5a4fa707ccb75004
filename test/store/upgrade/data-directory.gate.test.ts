// Opens the data directory that each release wrote (see record.ts). Everything named `applied` is
// in its database, and everything named `tail` is only in its WAL.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { firstOfFormat3, releases } from '../../release/releases.ts';
import { program } from '../../support/program.ts';
import { base64, fixturePath, readStore, startFixtureServer } from './server.ts';

let scratch, directory, expected, originalCa, server;
const readCa = () => readFileSync(join(directory, 'data/pki/ca.crt'), 'utf8');

const starts = [...releases, firstOfFormat3].flatMap((commit) => [
  [commit, 'first'],
  [commit, 'second'],
]);

beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), 'frontdesk-upgrade-'));
});
afterAll(() => {
  rmSync(scratch, { recursive: true });
});

function extract(commit) {
  directory = mkdtempSync(join(scratch, `${commit}-`));
  execFileSync('tar', ['-xzf', fixturePath(`data-${commit}.tgz`), '-C', directory]);
  expected = JSON.parse(readFileSync(join(directory, 'expected.json'), 'utf8'));
  originalCa = readCa();
}

describe.each(starts)('a data directory of %s at its %s start', (commit, start) => {
  beforeAll(async () => {
    if (start === 'first') extract(commit);
    server = await startFixtureServer(program, directory);
  });
  afterAll(() => server?.stop());

  const logIn = async (name) =>
    (await server.etcd('auth/authenticate', { name, password: `${name}-password` })).token;

  it('has the same keys at each recorded revision, and the same leases, users and roles', async () => {
    expect(await readStore(server, Object.keys(expected.store.keys))).toEqual(expected.store);
  });

  it('serves the same objects, including custom resources and encrypted Secrets', async () => {
    const objects = {};
    for (const path of Object.keys(expected.objects))
      objects[path] = (await server.api.get(path)).json;
    expect(objects).toMatchObject(expected.objects);
  });

  it('rejects reads below the compacted revision', async () => {
    const range = { key: base64('a'), revision: expected.compactedRevision };
    await expect(server.etcd('kv/range', range, await logIn('root'))).rejects.toThrow('compacted');
  });

  it.each(['applied', 'tail'])('limits the etcd user %s to its prefix', async (name) => {
    const token = await logIn(name);
    const put = (key) => server.etcd('kv/put', { key: base64(key) }, token);
    await put(`/${name}/new`);
    await expect(put('/other')).rejects.toThrow('permission denied');
  });

  it('keeps its CA and accepts the ServiceAccount token that it issued', async () => {
    expect(readCa()).toBe(originalCa);
    const { json } = await server.api.post('/apis/authentication.k8s.io/v1/tokenreviews', {
      spec: { token: expected.token },
    });
    expect(json.status.user.username).toBe('system:serviceaccount:tail:robot');
  });

  it('keeps node ports allocated, and accepts new objects', async () => {
    const { ports } = expected.objects['/api/v1/namespaces/tail/services/web'].spec;
    const create = (spec) =>
      server.api.post('/api/v1/namespaces/tail/services', { metadata: { name: start }, spec });
    expect((await create({ type: 'NodePort', ports })).text).toContain('already allocated');
    expect((await create({ type: 'NodePort', ports: [{ port: 80 }] })).code).toBe(201);
  });
});
