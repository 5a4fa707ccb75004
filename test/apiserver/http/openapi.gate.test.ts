// Tests the OpenAPI v3 documents, and both versions with large CRDs.
import { OpenApiV2 } from '../../../apiserver/http/openapi/openapi-v2.ts';
import { OpenApiV3 } from '../../../apiserver/http/openapi/openapi-v3.ts';
import { Descriptions } from '../../../apiserver/schema/field-descriptions.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import {
  builtInRegistry,
  read,
  schemaName,
  type Tree,
  types,
  v2,
  v3,
  withWidget,
} from './openapi-documents.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';

describe('OpenAPI v3', () => {
  let core: Tree;
  beforeAll(async () => {
    core = await read(v3().answer('/openapi/v3/api/v1', null, {}));
  });

  it('lists a link with a hash for every group version', async () => {
    const { paths } = await read(v3().answer('/openapi/v3', null, {}));
    expect(paths!['api/v1']!['serverRelativeURL']).toMatch(
      /^\/openapi\/v3\/api\/v1\?hash=[0-9A-F]{128}$/,
    );
    expect(Object.keys(paths!)).toContain('apis/autoscaling/v2');
  });

  it('is immutable under its hash URL and returns 304 for its ETag', async () => {
    const documents = v3();
    const reply = await documents.answer('/openapi/v3/apis/apps/v1', null, {});
    const tag = reply!.headers!['ETag']!;
    const hash = tag.slice(1, -1);
    expect(reply!.headers!['Cache-Control']).toBe('no-cache, private');
    const hashed = await documents.answer('/openapi/v3/apis/apps/v1', hash, {});
    expect(hashed!.headers!['Cache-Control']).toBe('public, immutable');
    expect(
      (await documents.answer('/openapi/v3/apis/apps/v1', null, { ifNoneMatch: tag }))!.code,
    ).toBe(304);
    const old = await documents.answer('/openapi/v3/apis/apps/v1', 'AB', {});
    expect(old).toMatchObject({
      code: 301,
      headers: { Location: `/openapi/v3/apis/apps/v1?hash=${hash}` },
    });
    expect(await documents.answer('/openapi/v3/apis/nope/v1', null, {})).toBeUndefined();
  });

  it('advertises fieldValidation and dryRun on PATCH for kubectl', () => {
    for (const path of Object.values(core['paths']!)) {
      const patch = path['patch'];
      if (patch === undefined || patch['x-kubernetes-action'] !== 'patch') continue;
      const names = Object.values(patch['parameters']!).map((it) => it['name']);
      expect(names).toEqual(
        expect.arrayContaining(['dryRun', 'fieldManager', 'fieldValidation', 'force']),
      );
    }
    expect(
      core['paths']!['/api/v1/namespaces/{namespace}/pods/{name}']!['patch']![
        'x-kubernetes-group-version-kind'
      ],
    ).toEqual({ group: '', kind: 'Pod', version: 'v1' });
  });

  it('gives every operation a unique ID', async () => {
    const documents = v3();
    const rows = builtInRegistry();
    const ids: string[] = [];
    for (const { name, versions } of rows.groups())
      for (const version of versions) {
        const root = name === '' ? `api/${version}` : `apis/${name}/${version}`;
        const { paths } = await read(documents.answer(`/openapi/v3/${root}`, null, {}));
        for (const path of Object.values(paths!))
          ids.push(...Object.values(path).flatMap((it) => it['operationId'] ?? []));
      }
    expect(ids.length).toBeGreaterThan(500);
    expect(new Set(ids).size).toBe(ids.length);
    expect(ids).toEqual(
      expect.arrayContaining([
        'listCoreV1NamespacedPod',
        'listCoreV1PodForAllNamespaces',
        'deleteCoreV1CollectionNamespacedPod',
        'replaceAppsV1NamespacedDeploymentScale',
        'readRbacAuthorizationV1ClusterRole',
        'connectCoreV1GetNamespacedPodExec',
      ]),
    );
  });

  it('has no dangling references and omits internal markers', () => {
    const text = JSON.stringify(core);
    const schemas = core['components']!['schemas']!;
    for (const [, name] of text.matchAll(/"#\/components\/schemas\/([^"]+)"/g))
      expect(schemas).toHaveProperty([name!]);
    expect(text).not.toContain('x-markers');
  });

  it('describes kinds and fields, and puts a description beside a reference', () => {
    const schemas = core['components']!['schemas']!;
    const pod = schemas['io.k8s.api.core.v1.Pod']!;
    expect(pod['description']).toMatch(/^Pod is a collection of containers /);
    expect(pod['properties']!['apiVersion']!['description']).toMatch(/^APIVersion defines /);
    expect(pod['properties']!['metadata']!['description']).toMatch(
      /^Standard object's metadata\. /,
    );
    const metadata = schemas['io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta']!['properties']!;
    expect(metadata['creationTimestamp']!['description']).toMatch(
      /^CreationTimestamp is a timestamp /,
    );
    const { affinity } = schemas['io.k8s.api.core.v1.PodSpec']!['properties']!;
    expect(affinity).toEqual({
      description: "If specified, the pod's scheduling constraints",
      allOf: [{ $ref: '#/components/schemas/io.k8s.api.core.v1.Affinity' }],
    });
    expect(pod['properties']!['metadata']).toMatchObject({
      allOf: [{ $ref: '#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta' }],
    });
    expect(schemas['io.k8s.api.core.v1.ServiceList']!['properties']!['items']!['description']).toBe(
      'List of services',
    );
  });

  it('is rebuilt after a transient I/O error', async () => {
    let opened = 0;
    const texts = (): Descriptions =>
      new Descriptions(() => {
        if (opened++ === 0) throw new Error('EMFILE');
        return undefined;
      });
    const pages = ['/openapi/v3', '/openapi/v3/api/v1'];
    for (const page of pages) {
      opened = 0;
      const documents = new OpenApiV3(builtInRegistry(), types, texts(), defaultRelease);
      await expect(documents.answer(page, null, {})).rejects.toThrow('EMFILE');
      expect((await documents.answer(page, null, {}))!.code).toBe(200);
    }
    opened = 0;
    const older = new OpenApiV2(builtInRegistry(), types, texts(), defaultRelease);
    await expect(older.answer({})).rejects.toThrow('EMFILE');
    expect((await older.answer({})).code).toBe(200);
  });

  it('explains how to build the descriptions when they are missing', async () => {
    const bare = new OpenApiV3(
      builtInRegistry(),
      types,
      new Descriptions(() => undefined),
      defaultRelease,
    );
    const document = await read(bare.answer('/openapi/v3/api/v1', null, {}));
    const pod = document['components']!['schemas']!['io.k8s.api.core.v1.Pod']!;
    expect(pod['description']).toContain('"npm run build"');
    expect(pod['properties']!['kind']).not.toHaveProperty('description');
  });

  it('adds descriptions only to the standard fields of a custom kind', async () => {
    const { rows, known } = withWidget();
    const { properties } = (
      await read(v3(rows, known).answer('/openapi/v3/apis/example.com/v1', null, {}))
    )['components']!['schemas']![schemaName]!;
    expect(properties!['kind']!['description']).toMatch(/^Kind is a string value /);
    expect(properties!['metadata']!['description']).toMatch(/^Standard object's metadata\. /);
    expect(properties!['status']).toEqual({ type: 'object' });
    expect(properties!['spec']!['properties']!['size']).toMatchObject({
      anyOf: [{ type: 'integer' }, { type: 'string' }],
    });
  });

  it('publishes a custom kind and its list, and removes them with the resource', async () => {
    const { rows, known } = withWidget();
    const documents = v3(rows, known);
    const schemas = (await read(documents.answer('/openapi/v3/apis/example.com/v1', null, {})))[
      'components'
    ]!['schemas']!;
    expect(schemas[schemaName]!['properties']!['spec']!['description']).toBe('Of our own.');
    expect(schemas[`${schemaName}List`]).toMatchObject({
      'x-kubernetes-group-version-kind': [{ kind: 'WidgetList' }],
    });
    rows.remove('example.com', 'widgets');
    expect(await documents.answer('/openapi/v3/apis/example.com/v1', null, {})).toBeUndefined();
  });

  it('advertises strategic merge patch only for built-in kinds, since kubectl apply relies on it', async () => {
    const { rows, known } = withWidget();
    const strategic = 'application/strategic-merge-patch+json';
    const patchOf = (group: string, plural: string, documents: Tree): Tree =>
      documents['paths']![`/apis/${group}/v1/namespaces/{namespace}/${plural}/{name}`]!['patch']!;
    for (const [group, plural, isOffered] of [
      ['apps', 'deployments', true],
      ['example.com', 'widgets', false],
    ] as const) {
      const newer = await read(v3(rows, known).answer(`/openapi/v3/apis/${group}/v1`, null, {}));
      const types = Object.keys(patchOf(group, plural, newer)['requestBody']!['content']!);
      expect(types.includes(strategic)).toBe(isOffered);
      expect(types).toContain('application/merge-patch+json');
      const older = patchOf(group, plural, await read(v2(rows, known).answer({})));
      expect(older['consumes']!.includes(strategic)).toBe(isOffered);
    }
  });

  it('keeps the cached documents of unaffected groups when resources change', async () => {
    const { rows, known } = withWidget();
    const documents = v3(rows, known);
    const before = (await documents.answer('/openapi/v3/apis/apps/v1', null, {}))!.body;
    rows.remove('example.com', 'widgets');
    expect((await documents.answer('/openapi/v3/apis/apps/v1', null, {}))!.body).toBe(before);
  });
});

describe('a document with large CRDs', () => {
  const leaf: SchemaNode = { type: 'string', description: 'x'.repeat(200) };
  const wide = (child: SchemaNode): SchemaNode => ({
    type: 'object',
    properties: Object.fromEntries(Array.from({ length: 16 }, (_, at) => [`f${at}`, child])),
  });
  const protobuf = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

  /** Returns the number of event-loop iterations per MiB while a document is built. */
  async function iterationsPerMebibyte(
    created: Promise<{ body: Uint8Array } | undefined>,
  ): Promise<number> {
    let iterations = 0;
    let isDone = false;
    const count = (): void => {
      iterations++;
      if (!isDone) setImmediate(count);
    };
    setImmediate(count);
    const reply = await created;
    isDone = true;
    return iterations / (reply!.body.length / 2 ** 20);
  }

  it('includes an embedded resource nested in many arrays', async () => {
    let deep: SchemaNode = { type: 'object', 'x-kubernetes-embedded-resource': true };
    for (let depth = 0; depth < 60; depth++) deep = { type: 'array', items: deep };
    const { rows, known } = withWidget({ properties: { deep } });
    const reply = await v3(rows, known).answer('/openapi/v3/apis/example.com/v1', null, {});
    expect(Buffer.from(reply!.body).toString()).toContain('"required":["kind","apiVersion"]');
  });

  it('yields to the event loop in every format', async () => {
    const { rows, known } = withWidget();
    const [widget] = rows.version('example.com', 'v1');
    for (let at = 0; at < 8; at++) {
      const schema = `com.example.v1.Wide${at}`;
      known.put(schema, wide(wide(wide(leaf))));
      rows.put([{ ...widget!, plural: `wides${at}`, kind: `Wide${at}`, schema }]);
    }
    const page = '/openapi/v3/apis/example.com/v1';
    const perMebibyte = [
      await iterationsPerMebibyte(v3(rows, known).answer(page, null, {})),
      await iterationsPerMebibyte(v2(rows, known).answer({})),
      await iterationsPerMebibyte(v2(rows, known).answer({ accept: protobuf })),
    ];
    for (const iterations of perMebibyte) expect(iterations).toBeGreaterThan(1);
  });
});
