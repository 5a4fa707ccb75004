import { isTooLargeForClientSideApply, withoutNulls } from '../../../client/apply/apply-object.ts';
import { configMap } from '../../support/objects/objects.ts';
import { service } from '../../support/objects/workloads.ts';
import { failWith, lastApplied, openApplyFixture } from './apply-fixture.ts';

let fixture;
beforeEach(async () => {
  fixture = await openApplyFixture();
});

/** Each letter is a key, so `settings('ab')` has the keys `a` and `b`. */
const settings = (keys = '', metadata = {}, value = '1') =>
  configMap('settings', Object.fromEntries(Array.from(keys, (key) => [key, value])), metadata);
const live = () => fixture.other.get(settings());
const liveKeys = async () =>
  Object.keys((await live()).data)
    .sort()
    .join('');
const edit = (patch, object = settings()) => fixture.other.patch(object, patch, { type: 'merge' });
const managers = async () =>
  (await live()).metadata.managedFields
    .map(({ manager, operation }) => `${manager} ${operation}`)
    .sort();
const modes = {
  client: {},
  server: { serverSide: true },
  'kubectl client': { serverSide: false, fieldManager: 'kubectl-client-side-apply' },
  'kubectl server': { serverSide: true, fieldManager: 'kubectl' },
};
const large = 'x'.repeat(256 * 1024);

describe('a client-side apply', () => {
  it('creates, skips and patches an object with one read each', async () => {
    for (const [keys, result, requests] of [
      ['ab', 'created', ['GET', 'POST']],
      ['ab', 'unchanged', ['GET']],
      ['a', 'configured', ['GET', 'PATCH strategic']],
    ]) {
      expect(await fixture.apply(settings(keys))).toBe(result);
      expect(fixture.requests).toEqual(requests);
      expect(await liveKeys()).toBe(keys);
    }
  });

  it("records the manifest in kubectl's format, without an earlier record", async () => {
    await fixture.apply(settings('a', { annotations: { note: null, [lastApplied]: '{}' } }));
    expect((await live()).metadata.annotations).toEqual({
      note: '',
      [lastApplied]:
        '{"apiVersion":"v1","data":{"a":"1"},"kind":"ConfigMap","metadata":{"annotations":{"note":""},"name":"settings","namespace":"default"}}\n',
    });
  });

  it.each([
    [['a'], 'must be a map'],
    [{ port: 80 }, '"port" must be a string'],
  ])('rejects the annotations %j', async (annotations, message) => {
    await expect(fixture.apply(settings('a', { annotations }))).rejects.toThrow(message);
  });

  it('leaves out nulls at any depth', () => {
    expect(withoutNulls({ a: null, b: [{ c: null, d: 0, e: undefined }] })).toStrictEqual({
      b: [{ d: 0 }],
    });
  });

  it('accepts an export from another cluster, and then a plain manifest', async () => {
    await fixture.apply(settings('a', { resourceVersion: '999' }));
    expect(await fixture.apply(settings('b'))).toBe('configured');
  });

  it.each([undefined, '', 'null', '{}'])('removes nothing if the record is %j', async (record) => {
    await fixture.other.create(
      settings('a', record === undefined ? {} : { annotations: { [lastApplied]: record } }),
    );
    await fixture.apply(settings('b'));
    expect(await liveKeys()).toBe('ab');
  });

  it('fails if the record is not JSON', async () => {
    await fixture.other.create(settings('a', { annotations: { [lastApplied]: '{' } }));
    await expect(fixture.apply(settings('b'))).rejects.toMatchObject({
      message: expect.stringContaining('is not JSON'),
      cause: expect.any(Error),
    });
  });

  it('patches an object that another client creates first', async () => {
    fixture.intercept('POST', () => fixture.other.create(settings('a')));
    expect(await fixture.apply(settings('b'))).toBe('configured');
    expect(await liveKeys()).toBe('ab');
  });

  it.each([
    [403, ['GET', 'POST']],
    [409, ['GET', 'POST', 'GET']],
  ])('reports a creation that fails with %i', async (code, requests) => {
    fixture.intercept('POST', failWith(code));
    await expect(fixture.apply(settings())).rejects.toMatchObject({ code });
    expect(fixture.requests).toEqual(requests);
  });

  it("merges with another client's write in one attempt", async () => {
    await fixture.apply(settings('a'));
    fixture.intercept('PATCH strategic', () => edit({ data: { x: '1' } }));
    await fixture.apply(settings('b'));
    expect([await liveKeys(), fixture.requests]).toEqual(['bx', ['GET', 'PATCH strategic']]);
  });

  it('is too large exactly when the server would reject the annotation', async () => {
    await fixture.apply(settings('a', {}, ''));
    const used = lastApplied.length + (await live()).metadata.annotations[lastApplied].length;
    const withExcess = (bytes) =>
      settings('a', { namespace: 'default' }, large.slice(used - bytes));
    expect([0, 1].map((bytes) => isTooLargeForClientSideApply(withExcess(bytes)))).toEqual([
      false,
      true,
    ]);
  });

  it.each(['client', 'kubectl client'])(
    'takes over all fields for a large manifest after a %s apply',
    async (mode) => {
      await fixture.apply(settings('ab'), modes[mode]);
      await edit({ data: { a: 'other' } });
      await fixture.apply(
        settings('a', { managedFields: [{}], annotations: { note: 'a' } }, large),
      );
      const { data, metadata } = await live();
      expect([data.a.length, data.b, metadata.annotations]).toEqual([
        large.length,
        undefined,
        { note: 'a' },
      ]);
    },
  );
});

describe('a patch that replaces a list', () => {
  const ports = { tcp: { port: 53 }, udp: { port: 53, protocol: 'UDP' }, web: { port: 80 } };
  const dns = (...names) =>
    service('dns', { ports: names.map((name) => ({ name, ...ports[name] })) });

  it("changes its own port, not another client's with the same number", async () => {
    await fixture.apply(dns('udp'));
    await edit(dns('tcp', 'udp'), dns());
    await fixture.apply(service('dns', { ports: [{ name: 'renamed', ...ports.udp }] }));
    const { spec } = await fixture.other.get(dns());
    expect(spec.ports.map(({ name, protocol }) => `${name} ${protocol}`)).toEqual([
      'renamed UDP',
      'tcp TCP',
    ]);
  });

  it('keeps an item that another client adds after the read', async () => {
    await fixture.apply(dns('tcp'));
    fixture.intercept('PATCH merge', () => edit(dns('tcp', 'web'), dns()));
    await fixture.apply(dns('tcp', 'udp'));
    const { spec, metadata } = await fixture.other.get(dns());
    expect(spec.ports.map(({ name }) => name)).toEqual(['tcp', 'udp', 'web']);
    expect(metadata.annotations[lastApplied]).toContain('udp');
  });

  it.each([
    ['udp', 409, 5],
    ['udp', 500, 1],
    ['web', 409, 1],
  ])('to add %s fails with %i after %i attempts', async (name, code, attempts) => {
    await fixture.apply(dns('tcp'));
    for (const type of ['merge', 'strategic'])
      fixture.intercept(`PATCH ${type}`, failWith(code), 9);
    await expect(fixture.apply(dns('tcp', name))).rejects.toMatchObject({ code });
    expect(fixture.requests.filter((label) => label !== 'GET')).toHaveLength(attempts);
  });
});

describe('a server-side apply', () => {
  const deployer = { fieldManager: 'deployer' };

  it('tells whether the content has changed, and adds no annotation', async () => {
    expect(await fixture.apply(settings('a'), deployer)).toBe('created');
    expect(await fixture.apply(settings('a'), { forceConflicts: false })).toBe('unchanged');
    expect(await fixture.apply(settings('ab'), deployer)).toBe('configured');
    expect(await fixture.apply(settings('ab', { labels: { a: 'b' } }), deployer)).toBe(
      'configured',
    );
    expect(fixture.requests).toEqual(['GET', 'PATCH apply']);
    expect(await fixture.apply(settings('c'), { ...deployer, dryRun: 'client' })).toBe(
      'configured (dry run)',
    );
    expect((await live()).metadata).not.toHaveProperty('annotations');
    expect(await managers()).toEqual(['deployer Apply', 'frontdesk Apply']);
  });

  it.each([
    [200, 'configured'],
    [403, 'configured'],
    [404, 'created'],
  ])('overrides another manager only by force if the read gets %i', async (code, result) => {
    await fixture.other.create(settings('a', {}, 'other'));
    if (code !== 200) fixture.intercept('GET', failWith(code), 3);
    for (const dryRun of ['none', 'server'])
      await expect(fixture.apply(settings('a'), { ...deployer, dryRun })).rejects.toMatchObject({
        code: 409,
      });
    expect(await fixture.apply(settings('a'), { forceConflicts: true })).toBe(result);
  });

  it('fails if the read gets another error', async () => {
    fixture.intercept('GET', failWith(500));
    await expect(fixture.apply(settings('a'), deployer)).rejects.toMatchObject({ code: 500 });
  });

  it.each([
    [modes.server, ['frontdesk Apply']],
    [modes['kubectl server'], ['kubectl Apply', 'kubectl-last-applied Apply']],
    [{ ...deployer, serverSide: true }, ['deployer Apply', 'kubectl-client-side-apply Update']],
    [{ forceConflicts: true }, ['frontdesk Apply', 'kubectl-client-side-apply Update']],
  ])('with %j after kubectl apply leaves the managers %j', async (options, expected) => {
    for (const keys of ['a', 'b']) {
      await fixture.apply(settings(keys), modes['kubectl client']);
      await fixture.apply(settings(keys), options);
      expect(await managers()).toEqual(expected);
    }
    await fixture.apply(settings('b'), options);
    expect(fixture.requests).toEqual(['GET', 'PATCH apply']);
  });

  it("takes over the annotation that kubectl's server-side apply has kept", async () => {
    for (const mode of ['kubectl client', 'kubectl server'])
      await fixture.apply(settings('a'), modes[mode]);
    const owners = (await live()).metadata.managedFields.filter(({ fieldsV1 }) =>
      JSON.stringify(fieldsV1).includes(lastApplied),
    );
    expect(owners.map(({ manager }) => manager)).toEqual(['kubectl-last-applied']);
    await fixture.apply(settings('ab'), modes.server);
    expect(JSON.parse((await live()).metadata.annotations[lastApplied]).data).toEqual({
      a: '1',
      b: '1',
    });
  });

  it('conflicts with other managers, but not with its own client-side apply, also in a dry run', async () => {
    await fixture.apply(settings('a'));
    await edit({ data: { x: '1' } });
    expect(await fixture.apply(settings('a', {}, '2'), { ...modes.server, dryRun: 'server' })).toBe(
      'serverside-applied (server dry run)',
    );
    await expect(fixture.apply(settings('ax', {}, '2'), modes.server)).rejects.toThrow('.data.x');
  });

  it('does not take over what its manager wrote to the status', async () => {
    const web = service('web', { type: 'LoadBalancer' });
    await fixture.apply(web);
    const body = {
      ...(await fixture.other.get(web)),
      status: { loadBalancer: { ingress: [{ hostname: 'a' }] } },
    };
    await fixture.rest.request('update', {
      resource: 'services',
      name: 'web',
      subresource: 'status',
      query: 'fieldManager=frontdesk',
      body,
    });
    await fixture.apply(web, modes.server);
    expect((await fixture.other.get(web)).metadata.managedFields).toContainEqual(
      expect.objectContaining({ subresource: 'status' }),
    );
  });
});

describe('a change of mode', () => {
  const sequences = ['client', 'server'].flatMap((first, _, both) =>
    both.flatMap((second) => both.map((third) => [first, second, third])),
  );

  it.each([
    ...sequences,
    ['kubectl client', 'server', 'kubectl client'],
    ['kubectl client', 'kubectl server', 'client'],
  ])('removes only the dropped fields: %s, %s, %s', async (...names) => {
    for (const [index, keys] of ['abc', 'bcd', 'ce'].entries()) {
      await fixture.apply(settings(keys), modes[names[index]]);
      if (index === 0) await edit({ data: { x: '1' } });
      expect(await liveKeys()).toBe(`${keys}x`);
    }
  });

  it.each([
    ['client', 'server'],
    ['server', 'client'],
  ])('from %s to %s accepts only the current resourceVersion', async (first, second) => {
    await fixture.apply(settings('a'), modes[first]);
    const { resourceVersion } = (await live()).metadata;
    await fixture.apply(settings('b', { resourceVersion }), modes[second]);
    await expect(
      fixture.apply(settings('c', { resourceVersion }), modes[first]),
    ).rejects.toMatchObject({ code: 409 });
    expect(await liveKeys()).toBe('b');
  });

  it('to client-side overrides other managers, and needs only one server-side request', async () => {
    await fixture.apply(settings('ab'), modes.server);
    await edit({ data: { a: 'other' } });
    expect(await fixture.apply(settings('a'), { dryRun: 'client' })).toBe('configured (dry run)');
    expect(await fixture.apply(settings('a'))).toBe('configured');
    expect(fixture.requests).toEqual(['GET', 'PATCH apply', 'PATCH strategic']);
    expect(await fixture.apply(settings('a'))).toBe('unchanged');
    expect(fixture.requests).toEqual(['GET']);
  });

  it.each([
    ['a', 'unchanged'],
    ['ab', 'configured'],
  ])('is detected if another program applied the keys %s as this manager', async (keys, result) => {
    await fixture.apply(settings('a'));
    fixture.rest.clock.advance(1000);
    await fixture.rest.request('patch', {
      resource: 'configmaps',
      name: 'settings',
      query: 'fieldManager=frontdesk',
      contentType: 'application/apply-patch+yaml',
      body: settings(keys),
    });
    expect([await fixture.apply(settings('a')), await liveKeys()]).toEqual([result, 'a']);
  });

  it.each([
    [1, 'b', []],
    [2, 'ab', [expect.stringMatching(/were kept.*injected/)]],
  ])('patches the object if the removal is refused %i times', async (times, keys, warnings) => {
    await fixture.apply(settings('a'), modes.server);
    fixture.intercept('PATCH apply', failWith(422), times);
    const { resourceVersion } = (await live()).metadata;
    expect(await fixture.apply(settings('b', { resourceVersion }))).toBe('configured');
    expect([await liveKeys(), fixture.warnings]).toEqual([keys, warnings]);
  });

  it('repeats a refused removal on the patched object in a dry run, and fails for any other error', async () => {
    await fixture.apply(settings('a'), modes.server);
    fixture.intercept('PATCH apply dry', failWith(422));
    await fixture.apply(settings('b'), { dryRun: 'server' });
    expect(fixture.requests).toEqual([
      'GET',
      'PATCH apply dry',
      'PATCH strategic dry',
      'PATCH merge dry',
    ]);
    fixture.intercept('PATCH apply', failWith(403));
    await expect(fixture.apply(settings('b'))).rejects.toMatchObject({ code: 403 });
  });
});
