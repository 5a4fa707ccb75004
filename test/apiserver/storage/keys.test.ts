import { decodeContinue, encodeContinue } from '../../../apiserver/storage/cache/continue-token.ts';
import { decodeKey, encodeKey, KeyLayout } from '../../../apiserver/storage/keys.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { until } from '../../support/until.ts';

const services = {
  scope: 'Namespaced' as const,
  storage: { path: 'services', kubernetesPath: 'services/specs' },
};
const nodes = {
  scope: 'Cluster' as const,
  storage: { path: 'nodes', kubernetesPath: 'minions' },
};

describe('keys', () => {
  it('consist of resource, namespace and name, with different paths in the kubernetes layout', () => {
    const plain = new KeyLayout();
    expect(plain.key(services, 'default', 'web')).toBe('/registry/services/default/web');
    expect(plain.key(nodes, undefined, 'n1')).toBe('/registry/nodes/n1');
    const real = new KeyLayout('kubernetes');
    expect(real.key(services, 'default', 'web')).toBe('/registry/services/specs/default/web');
    expect(real.key(nodes, undefined, 'n1')).toBe('/registry/minions/n1');
    expect(real.prefix(services)).toBe('/registry/services/specs/');
  });

  it.each(['a/b', '..', '.', 'a%2fb'])(
    'reject the name %s, which could escape the prefix',
    (name) => {
      expect(() => new KeyLayout().key(services, 'default', name)).toThrow(
        'Name parameter invalid',
      );
      expect(() => new KeyLayout().prefix(services, name)).toThrow('Namespace parameter invalid');
    },
  );
});

// The RBAC kinds allow the most names: any path segment, as in ValidatePathSegmentName.
describe('a name that some kind allows', () => {
  it('makes a round trip through its key, with every Unicode character', () => {
    const layout = new KeyLayout();
    const start = layout.prefix(nodes).length;
    for (let first = 0; first < 0x11_0000; first += 0x400) {
      const codePoints = Array.from({ length: 0x400 }, (_, offset) => first + offset);
      const name = String.fromCodePoint(...codePoints).replaceAll(/[/%\p{Surrogate}]/gu, '');
      const key = encodeKey(layout.key(nodes, undefined, name));
      expect(decodeKey(key, start)).toBe(name);
      expect(decodeKey(new Uint8Array(key), start)).toBe(name);
    }
  });

  it.each(['system:a.b_C', 'a b?#\\"', '...', 'größe', 'o\u0308', '\uFEFFa', '管理者', '🔑'])(
    'can be read, listed, watched and deleted: %j',
    async (name) => {
      const fixture = await new RestFixture().open();
      onTestFinished(() => fixture.close());
      const roles = { group: 'rbac.authorization.k8s.io', resource: 'clusterroles' };
      const watch = await fixture.watch(roles);
      const created = await fixture.create({ ...roles, body: { metadata: { name } } });
      await fixture.settle();
      for (const query of ['', 'resourceVersion=0'])
        expect(await fixture.get({ ...roles, name, query })).toEqual(created);
      expect((await fixture.list(roles)).names).toEqual([name]);
      await fixture.request('delete', { ...roles, name });
      expect((await fixture.list(roles)).names).toEqual([]);
      await until(() => watch.lines.length === 2);
      expect(watch.lines).toEqual([`ADDED ${name}`, `DELETED ${name}`]);
    },
  );
});

describe('continue tokens', () => {
  const prefix = '/registry/pods/';

  it('round-trip', () => {
    const token = encodeContinue(prefix, '/registry/pods/default/web\0', 42);
    expect(JSON.parse(Buffer.from(token, 'base64url').toString())).toEqual({
      v: 'meta.k8s.io/v1',
      rv: 42,
      start: 'default/web\0',
    });
    expect(decodeContinue(prefix, token)).toEqual({
      revision: 42,
      startKey: '/registry/pods/default/web\0',
    });
  });

  it.each(['../secrets/x', 'a//b', 'default/./x', ''])('reject the start key %j', (start) => {
    const token = Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv: 1, start }));
    expect(() => decodeContinue(prefix, token.toString('base64url'))).toThrow(
      'invalid continue token: continue key is not valid',
    );
  });

  it('require a revision', () => {
    const token = Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', start: 'a' }));
    expect(() => decodeContinue(prefix, token.toString('base64url'))).toThrow(
      'incorrect encoded start resourceVersion',
    );
  });
});

const tokenOf = (fields) =>
  Buffer.from(
    JSON.stringify(fields && { v: 'meta.k8s.io/v1', rv: 1, start: 'a', ...fields }),
  ).toString('base64url');

it.each([
  [tokenOf({ v: 'v2' }), 'does not recognize this encoded version v2'],
  [tokenOf({ rv: 0 }), 'incorrect encoded start resourceVersion'],
  [tokenOf({ rv: 1.5 }), 'incorrect encoded start resourceVersion'],
  [tokenOf({ start: 1 }), 'start key empty'],
  [tokenOf({ start: '' }), 'start key empty'],
  [tokenOf(null), 'invalid character'],
  [tokenOf(0), 'invalid character'],
  ['abcd', 'invalid character'],
  ['ab!c', 'illegal base64 data at input byte 2'],
])('the continue token %s is rejected: %s', (token, message) => {
  expect(() => decodeContinue('/pods/', token)).toThrow(message);
});

it("a continue token may start with a slash, as kube-apiserver's can", () => {
  expect(decodeContinue('/pods/', tokenOf({ start: '/a/b' })).startKey).toBe('/pods/a/b');
});

it.each([
  ['.', "be '.'"],
  ['..', "be '..'"],
  ['a/b', "contain '/'"],
  ['a%', "contain '%'"],
])('the error for the name %s says that it may not %s', (name, rule) => {
  expect(() => new KeyLayout().key(nodes, undefined, name)).toThrow(`may not ${rule}`);
});

it('the key of a cluster-scoped object ignores the namespace of the request', () => {
  expect(new KeyLayout().key(nodes, 'a', 'b')).toBe('/registry/nodes/b');
});
