// A REST fixture that serves custom resources, and builders for CRDs.
import { setImmediate as turn } from 'node:timers/promises';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { coreControllers, startControllers } from '../../controllers/registry.ts';
import { serveCrds } from '../../apiserver/crd/crd-serving.ts';
import {
  RestFixture,
  type TestResponse,
  type TestRequest,
} from '../support/servers/rest-fixture.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';

export const crdResource = {
  group: 'apiextensions.k8s.io',
  resource: 'customresourcedefinitions',
} as const;

export interface CrdVersionOptions {
  readonly name?: string;
  readonly schema?: JsonObject;
  readonly [field: string]: unknown;
}

/** Builds a CRD. By default it is the namespaced `widgets.example.com` with one version. */
export function crd(
  versions: readonly CrdVersionOptions[] = [{}],
  names: JsonObject = {},
  spec: JsonObject = {},
): JsonObject & { metadata: JsonObject; spec: JsonObject } {
  const all = { plural: 'widgets', kind: 'Widget', ...names };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${all.plural}.example.com` },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: all,
      versions: versions.map(({ name = 'v1', schema = {}, ...more }, index) => ({
        name,
        served: true,
        storage: index === 0,
        schema: { openAPIV3Schema: { type: 'object', ...schema } },
        ...more,
      })),
      ...spec,
    },
  };
}

/** Builds a schema whose `spec` has the given properties. */
export const specOf = (properties: JsonObject, more: JsonObject = {}): JsonObject => ({
  properties: { spec: { type: 'object', properties, ...more } },
});

export class CrdFixture extends RestFixture {
  override async open(): Promise<this> {
    await super.open();
    await serveCrds(this.deps, this.signal);
    await this.startControllers();
    return this;
  }

  protected startControllers(): Promise<void> {
    const api = createControllerApi(this.deps);
    return startControllers({ api, signal: this.signal }, coreControllers);
  }

  /** Creates a CRD and waits until it is established and served. */
  async createCrd(body: JsonObject & { metadata: JsonObject }): Promise<void> {
    await this.create({ ...crdResource, body });
    const name = body.metadata['name'] as string; // Safe because every test CRD has a name.
    await this.until(async () => isTrue(await this.crd(name), 'Established'));
  }

  crd(name: string): Promise<TestResponse['object']> {
    return this.get({ ...crdResource, name });
  }

  /** Merge-patches the spec of a CRD and waits until the change is served. */
  async patchCrd(name: string, spec: unknown): Promise<void> {
    const before = this.deps.resources.generation;
    await this.request('patch', {
      ...crdResource,
      name,
      contentType: 'application/merge-patch+json',
      body: { spec },
    });
    await this.until(() => Promise.resolve(this.deps.resources.generation !== before));
  }

  widget(name: string, spec?: JsonObject, version = 'v1'): TestRequest {
    const body = {
      apiVersion: `example.com/${version}`,
      kind: 'Widget',
      metadata: { name },
      ...(spec === undefined ? {} : { spec }),
    };
    return { group: 'example.com', version, resource: 'widgets', name, body };
  }

  /** Polls until the condition holds. The clock is fake, so 2,000 iterations indicate a hang. */
  async until(isDone: () => Promise<boolean>): Promise<void> {
    for (let iterations = 0; iterations < 2_000; iterations++) {
      await this.settle();
      if (await isDone()) return;
      await turn();
    }
    throw new Error('timed out waiting for the condition');
  }
}

export const conditionOf = (object: JsonObject, type: string): JsonObject | undefined => {
  // Safe because the object is a CRD.
  const status = object['status'] as { conditions?: JsonObject[] } | undefined;
  return status?.conditions?.find((condition) => condition['type'] === type);
};

export const isTrue = (object: JsonObject, type: string): boolean =>
  conditionOf(object, type)?.['status'] === 'True';
