// The Kubernetes clients of an endurance run. Names are never reused, but the number of objects is
// constant, so whatever keeps growing in a member is a leak.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { realPod, runningStatus } from '../../bench/real-pod.ts';
import type { Random } from '../../store-simulation/random.ts';
import type { ApiClient } from '../../support/clients/api-client.ts';
import { configMap, crd, namespace } from '../../support/objects/objects.ts';
import { replicaSet } from '../../support/objects/workloads.ts';

const namespaces = '/api/v1/namespaces';
const core = `${namespaces}/default`;
const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const podCount = 200;
const secretCount = 30;
const tenantCount = 3;

export class Workload {
  /** The name and revision of each acknowledged create and patch. */
  readonly acknowledged: { name: string; revision: number }[] = [];
  readonly #random: Random;
  /** The names that may exist in each collection, oldest first. */
  readonly #names = new Map<string, string[]>();
  #owner;

  constructor(random: Random) {
    this.#random = random;
  }

  async prepare(api: ApiClient): Promise<void> {
    const path = '/apis/apps/v1/namespaces/default/replicasets';
    this.#owner = this.#record(await api.post(path, replicaSet('shop')));
  }

  async replacePod(api: ApiClient, round: number): Promise<void> {
    const name = `shop-${round}`;
    const pod = realPod(name, `node-${round}`, this.#owner);
    const { uid } = await this.#rotate(api, `${core}/pods`, pod, podCount);
    const status = runningStatus(round % 65_536);
    this.#record(await api.patch(`${core}/pods/${name}/status`, 'strategic', { status }));
    const event = {
      metadata: { name: `${name}.started` },
      involvedObject: { kind: 'Pod', namespace: 'default', name, uid },
      reason: 'Started',
      message: 'Started container web',
    };
    this.#record(await api.post(`${core}/events`, event));
  }

  /** The Secrets have the sizes of Helm's releases. */
  async replaceSecret(api: ApiClient, round: number): Promise<void> {
    const release = randomBytes(1_000 + this.#random.integer(200_000)).toString('base64');
    const secret = { metadata: { name: `release-${round}` }, data: { release } };
    await this.#rotate(api, `${core}/secrets`, secret, secretCount);
  }

  /** A tenant has a namespace and a CRD, whose contents the controllers must delete. */
  async replaceTenant(api: ApiClient, round: number): Promise<void> {
    const [name, plural, kind] = [`tenant-${round}`, `widget${round}s`, `Widget${round}`];
    await this.#rotate(api, namespaces, namespace(name), tenantCount);
    await this.#rotate(api, crds, crd(plural, kind), tenantCount);
    this.#record(await api.post(`${namespaces}/${name}/configmaps`, configMap('settings')));
    const widgets = `/apis/example.com/v1/namespaces/${name}/${plural}`;
    for (let tries = 0; tries < 20 && (await api.get(widgets)).code !== 200; tries++)
      await sleep(500);
    // The deletion of the CRD ends this watch.
    await api.watch(`${widgets}?watch=1`);
    const widget = { apiVersion: 'example.com/v1', kind, metadata: { name }, spec: { round } };
    this.#record(await api.patch(`${widgets}/${name}?fieldManager=${name}`, 'apply', widget));
    requireSuccess(await api.get('/openapi/v3/apis/example.com/v1'));
  }

  /** Lists and then watches for a while, with a selector that no earlier round has used. */
  async watch(api: ApiClient, round: number): Promise<void> {
    const paths = ['pods', 'events', 'namespaces'].map(
      (resource) => `/api/v1/${resource}?labelSelector=round!=${round}`,
    );
    await Promise.all(
      paths.map(async (path) => {
        const { resourceVersion } = requireSuccess(await api.get(`${path}&limit=500`)).metadata;
        const { events, ended } = await api.watch(
          `${path}&watch=1&timeoutSeconds=20&resourceVersion=${resourceVersion}`,
        );
        await ended;
        const error = events.find(({ type }) => type === 'ERROR');
        if (error) throw new Error(error.object.message);
      }),
    );
  }

  /** Deletes the oldest objects and creates one, so that at most `count` remain. */
  async #rotate(api: ApiClient, collection: string, object, count: number) {
    const names = this.#names.get(collection) ?? [];
    this.#names.set(collection, names);
    while (names.length >= count) {
      const response = await api.delete(`${collection}/${names[0]}?gracePeriodSeconds=0`);
      if (response.code !== 404) requireSuccess(response);
      names.shift();
    }
    names.push(object.metadata.name);
    return this.#record(await api.post(collection, object));
  }

  #record(response) {
    const { metadata } = requireSuccess(response);
    this.acknowledged.push({ name: metadata.name, revision: Number(metadata.resourceVersion) });
    return metadata;
  }
}

function requireSuccess(response) {
  if (response.code >= 300) throw new Error(`${response.code} ${response.text.slice(0, 300)}`);
  return response.json;
}
