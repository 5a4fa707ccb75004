// Tests server-side apply as sequences of writes and the field ownership after each.
import * as fc from 'fast-check';
import { anything } from '../../../../apiserver/apimachinery/compiled-type.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { applyConfiguration } from '../../../../apiserver/patch/managed-fields/apply.ts';
import { lastAppliedAnnotation } from '../../../../apiserver/patch/managed-fields/last-applied.ts';
import { typeNamed } from '../kubernetes-types.ts';
import {
  configMap,
  containers,
  deployment,
  catchApiError,
  Script,
  runToCompletion,
} from '../script.ts';
import { entry, managed } from './entries.ts';

describe('applying a configuration', () => {
  it('creates the object and owns its leaves', () => {
    const script = new Script().apply('a', configMap({ x: '1' }, { l: '1' }));
    expect(script.live).toMatchObject({ data: { x: '1' }, metadata: { name: 'c' } });
    expect(script.owners()).toEqual({ 'a Apply': ['.data.x', '.metadata.labels.l'] });
    expect(script.live?.metadata.managedFields?.[0]).toEqual({
      manager: 'a',
      operation: 'Apply',
      apiVersion: 'v1',
      time: '2026-01-01T00:00:01Z',
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:data': { 'f:x': {} }, 'f:metadata': { 'f:labels': { 'f:l': {} } } },
    });
  });

  it('leaves everything as it is when applied again', () => {
    const script = new Script().apply('a', configMap({ x: '1' }));
    const before = script.live;
    expect(script.apply('a', configMap({ x: '1' })).live).toEqual(before);
  });

  it('records when each manager last changed the object', () => {
    const script = new Script()
      .apply('a', configMap({ x: '1', y: '2' }))
      .apply('b', configMap({ x: '1' }))
      .apply('a', configMap({ y: '2' }));
    const times = (): unknown => script.live?.metadata.managedFields?.map(({ time }) => time);
    expect(times()).toEqual([undefined, '2026-01-01T00:00:01Z']);
    script.apply('b', configMap({ x: '1', z: '3' }));
    expect(times()).toEqual(['2026-01-01T00:00:01Z', '2026-01-01T00:00:04Z']);
  });

  it('removes fields that the configuration omits', () => {
    const script = new Script()
      .apply('a', configMap({ x: '1', y: '2' }))
      .apply('a', configMap({ y: '2' }));
    expect(script.live?.['data']).toEqual({ y: '2' });
    expect(script.owners()).toEqual({ 'a Apply': ['.data.y'] });
  });

  it('leaves a map that it empties to its other manager', () => {
    const script = new Script()
      .create('a', configMap({ x: '1' }))
      .apply('b', configMap({ x: '2' }), { force: true })
      .apply('b', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' } });
    expect(script.live?.['data']).toBeUndefined();
    expect(script.owners()).toEqual({ 'a Update': ['.data'] });
  });

  it('keeps fields that another manager also owns', () => {
    const script = new Script()
      .apply('a', configMap({ x: '1', y: '2' }))
      .apply('b', configMap({ x: '1' }))
      .apply('a', configMap({ y: '2' }));
    expect(script.live?.['data']).toEqual({ x: '1', y: '2' });
    expect(script.owners()).toEqual({ 'a Apply': ['.data.y'], 'b Apply': ['.data.x'] });
  });

  it('returns a conflict that names each field owned by another manager', () => {
    const script = new Script().create('kubectl-client-side-apply', deployment({ replicas: 1 }));
    const error = catchApiError(() => script.apply('me', deployment({ replicas: 2 })));
    expect(error.toStatus()).toEqual({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message:
        'Apply failed with 1 conflict: conflict with "kubectl-client-side-apply" using apps/v1: .spec.replicas',
      reason: 'Conflict',
      details: {
        causes: [
          {
            reason: 'FieldManagerConflict',
            message: 'conflict with "kubectl-client-side-apply" using apps/v1',
            field: '.spec.replicas',
          },
        ],
      },
      code: 409,
    });
  });

  it('lists several conflicts by manager', () => {
    const script = new Script()
      .create('u', deployment({ replicas: 1, ...containers({ name: 'nginx', image: '1' }) }))
      .update('s', (object) => Object.assign(object, { status: { replicas: 1 } }), {
        subresource: 'status',
      });
    const applied = {
      ...deployment({ replicas: 2, ...containers({ name: 'nginx', image: '2' }) }),
      status: { replicas: 3 },
    };
    const error = catchApiError(() => script.apply('me', applied));
    expect(error.message).toBe(
      [
        'Apply failed with 3 conflicts: conflicts with "s" with subresource "status" using apps/v1:',
        '- .status.replicas',
        'conflicts with "u" using apps/v1:',
        '- .spec.replicas',
        '- .spec.template.spec.containers[name="nginx"].image',
      ].join('\n'),
    );
  });

  it('takes fields over by force', () => {
    const script = new Script()
      .apply('a', configMap({ x: '1', y: '1' }))
      .apply('b', configMap({ x: '2' }), { force: true });
    expect(script.live?.['data']).toEqual({ x: '2', y: '1' });
    expect(script.owners()).toEqual({ 'a Apply': ['.data.y'], 'b Apply': ['.data.x'] });
  });

  it('merges containers by name and ports by port and defaulted protocol', () => {
    const script = new Script()
      .create(
        'u',
        deployment(containers({ name: 'a', ports: [{ containerPort: 80, protocol: 'TCP' }] })),
      )
      .apply(
        'me',
        deployment(
          containers({ name: 'b' }, { name: 'a', ports: [{ containerPort: 80, name: 'http' }] }),
        ),
      );
    expect(script.spec).toEqual(
      containers(
        { name: 'b' },
        { name: 'a', ports: [{ containerPort: 80, protocol: 'TCP', name: 'http' }] },
      ),
    );
    expect(script.owners()['me Apply']).toContain(
      '.spec.template.spec.containers[name="a"].ports[containerPort=80,protocol="TCP"].name',
    );
  });

  it('replaces atomic maps and lists as a whole', () => {
    const spec = (selector: JsonObject): KubeObject =>
      deployment({ selector: { matchLabels: selector } });
    const script = new Script().apply('a', spec({ x: '1', y: '1' })).apply('a', spec({ y: '1' }));
    expect(script.spec).toEqual({ selector: { matchLabels: { y: '1' } } });
    expect(script.owners()).toEqual({ 'a Apply': ['.spec.selector'] });
  });

  it('assigns the fields of an untracked object to before-first-apply', () => {
    const script = new Script();
    script.live = { ...configMap({ x: '1' }), metadata: { name: 'c', uid: 'u' } };
    expect(catchApiError(() => script.apply('a', configMap({ x: '2' }))).message).toContain(
      'conflict with "before-first-apply" using v1: .data.x',
    );
    script.apply('a', configMap({ x: '1' }));
    expect(Object.keys(script.owners()).sort()).toEqual(['a Apply', 'before-first-apply Update']);
  });

  it('rejects fields the type does not have, and managedFields', () => {
    const unknown = catchApiError(() => new Script().apply('a', deployment({ foo: 1 })));
    expect(unknown).toMatchObject({
      code: 500,
      message:
        'failed to create typed patch object (d/web; apps/v1, Kind=Deployment): .spec.foo: field not declared in schema',
    });
    // Safe because the test needs an unvalidated value.
    const name = { toString: 'x' } as unknown as string;
    const nameless = { ...deployment({}), metadata: { name } };
    expect(catchApiError(() => new Script().apply('a', nameless)).message).toMatch(
      /^failed to create typed patch object \(\/; apps\/v1, Kind=Deployment\): \.metadata\.name: /,
    );
    const carrying = { ...configMap({}), metadata: { name: 'c', managedFields: [] } };
    expect(catchApiError(() => new Script().apply('a', carrying))).toMatchObject({
      code: 400,
      message: 'metadata.managedFields must be nil',
    });
  });

  it('accepts an item whose key is null, but not one that omits it', () => {
    const type = typeNamed('io.k8s.api.core.v1.ServiceAccount');
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'a' } };
    const apply = (secret) => new Script().apply('a', { ...account, secrets: [secret] }, { type });
    expect(apply({ name: null }).owners()).toEqual({ 'a Apply': ['.secrets[name=null]'] });
    expect(catchApiError(() => apply({})).message).toContain('omits all key fields ["name"]');
  });

  it('rejects items that share a key', () => {
    const error = catchApiError(() =>
      new Script().apply('a', deployment(containers({ name: 'a' }, { name: 'a' }))),
    );
    expect(error.message).toContain(
      '.spec.template.spec.containers: duplicate entries for key [name="a"]',
    );
    // A missing name has Go's zero value, so one unnamed container is left to validation.
    new Script().apply('a', deployment(containers({ image: 'a' })));
    const nameless = catchApiError(() =>
      new Script().apply('a', deployment(containers({ image: 'a' }, { image: 'b' }))),
    );
    expect(nameless.message).toContain('duplicate entries for key [name=""]');
  });

  it('does not take ownership of fields that the endpoint ignores', () => {
    const applied = { ...deployment({ replicas: 1 }), status: { replicas: 1 } };
    const script = new Script().apply('a', applied, { ignoreFields: ['status'] });
    expect(script.owners()).toEqual({ 'a Apply': ['.spec.replicas'] });
  });

  it('keeps subresources and operations of one manager apart', () => {
    const script = new Script()
      .create('m', deployment({ replicas: 1 }))
      .update('m', (object) => Object.assign(object, { status: { replicas: 1 } }), {
        subresource: 'status',
      })
      .apply('m', deployment({ paused: true }));
    expect(script.owners()).toEqual({
      'm Apply': ['.spec.paused'],
      'm Update': ['.spec.replicas'],
      'm Update/status': ['.status.replicas'],
    });
  });

  it('is a no-op the second time for any configuration, and never changes its arguments', async () => {
    const text = fc.constantFrom('1', '2');
    const data = fc.dictionary(fc.constantFrom('a', 'b', 'c'), text);
    const port = fc.record(
      { port: fc.constantFrom(80, 443), protocol: fc.constantFrom('TCP', 'UDP'), name: text },
      { requiredKeys: ['port'] },
    );
    const ports = fc.uniqueArray(port, { selector: (p) => `${p.port}${p.protocol ?? 'TCP'}` });
    const config = fc
      .record({ labels: data, selector: data, ports })
      .map(({ labels, selector, ports: list }): KubeObject => ({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 's', labels },
        spec: { selector, ports: list.map((item) => ({ ...item })) },
      }));
    await fc.assert(
      fc.property(config, config, (first, second) => {
        const script = new Script().apply('a', first).apply('b', second, { force: true });
        const before = structuredClone([script.live, second]);
        const again = script.live;
        script.apply('b', second);
        expect(script.live).toEqual(before[0]);
        expect([again, second]).toEqual(before);
      }),
      { numRuns: 60 },
    );
  });
});

describe('migration from client-side apply', () => {
  const annotated = (data: Record<string, string>): KubeObject => {
    const object = configMap(data);
    const annotations = { [lastAppliedAnnotation]: `${JSON.stringify(object)}\n` };
    return { ...object, metadata: { ...object.metadata, annotations } };
  };

  it('lets "kubectl" take over the fields in the annotation, and updates the annotation', () => {
    const script = new Script()
      .create('kubectl-client-side-apply', annotated({ x: '1' }))
      .apply('kubectl', configMap({ x: '2' }));
    expect(script.live?.['data']).toEqual({ x: '2' });
    expect(script.live?.metadata.annotations?.[lastAppliedAnnotation]).toBe(
      '{"apiVersion":"v1","data":{"x":"2"},"kind":"ConfigMap","metadata":{"name":"c","namespace":"d"}}\n',
    );
  });

  it.each([
    ['of another version', { apiVersion: 'v2' }],
    ['that does not fit the type', { data: 5 }],
    ['that is not an object', undefined],
  ])('transfers no ownership from an annotation %s', (_, change) => {
    const object = annotated({ x: '1' });
    const text = JSON.stringify(
      change === undefined ? [] : { ...configMap({ x: '1' }), ...change },
    );
    object.metadata.annotations = { [lastAppliedAnnotation]: text };
    const script = new Script().create('kubectl-client-side-apply', object);
    expect(catchApiError(() => script.apply('kubectl', configMap({ x: '2' }))).code).toBe(409);
  });

  it('still conflicts for other managers, and for "kubectl" on fields changed since', () => {
    const script = new Script().create('kubectl-client-side-apply', annotated({ x: '1' }));
    expect(catchApiError(() => script.apply('other', configMap({ x: '2' }))).code).toBe(409);
    script.update('edit', (object) => Object.assign(object, { data: { x: '3' } }));
    expect(catchApiError(() => script.apply('kubectl', configMap({ x: '2' }))).message).toContain(
      '"edit"',
    );
  });
});

describe('applyConfiguration', () => {
  const applied = managed(undefined, { a: 1 });
  const applier = entry('a', { operation: 'Apply', time: '1' });
  const managersAfter = (input) =>
    runToCompletion(
      applyConfiguration({ type: anything, manager: 'a', now: '2', applied, ...input }),
    ).metadata.managedFields;

  it('reuses the entry unless the value or the version changes', () => {
    expect(managersAfter({ live: managed([applier], { a: 1 }) })[0]).toBe(applier);
    expect(managersAfter({ live: managed([applier], { a: 2 }) })).toEqual([
      { ...applier, time: '2' },
    ]);
    expect(managersAfter({ live: managed([{ ...applier, apiVersion: 'v0' }], { a: 1 }) })).toEqual([
      applier,
    ]);
  });

  it('names a manager without a name, and can leave an untracked object unowned', () => {
    const input = {
      live: managed(undefined, { a: 2, b: 1 }),
      manager: '',
      leavesLiveUnowned: true,
    };
    expect(managersAfter(input)).toEqual([{ ...applier, manager: 'unknown', time: '2' }]);
  });

  it.each([
    [{ live: managed([applier]), apiVersions: new Set() }, 'to an invalid group/version: v1'],
    [{ unknownFields: new Map([[applied, ['a']]]) }, '.a: field not declared in schema'],
  ])('rejects an unknown version or field (%#)', (input, message) => {
    expect(() => managersAfter(input)).toThrow(message);
  });
});
