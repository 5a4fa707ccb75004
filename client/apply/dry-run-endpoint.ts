// A dry run stores nothing, so the server would apply each request to the unchanged object. But an
// apply takes two requests when the object moves between client-side and server-side apply, and a
// set can hold one object twice. This endpoint lets each write see the result of the one before it.
import type { Json, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { ObjectEndpoint, WriteOptions } from '../object-endpoint.ts';
import type { LocalPatch, SchemaSource } from './patch-locally.ts';
import { createThreeWayPatch } from './three-way-patch.ts';

export class DryRunEndpoint implements ObjectEndpoint {
  readonly options: WriteOptions;
  readonly #server: ObjectEndpoint;
  readonly #schemas: SchemaSource;
  #live: KubeObject | undefined;
  /** The object that the writes so far would have stored. Undefined before the first write. */
  #preview: KubeObject | undefined;

  constructor(server: ObjectEndpoint, schemas: SchemaSource) {
    this.options = server.options;
    this.#server = server;
    this.#schemas = schemas;
  }

  async get(): Promise<KubeObject | undefined> {
    if (this.#preview !== undefined) return this.#preview;
    this.#live = await this.#server.get();
    return this.#live;
  }

  async create(object: Json): Promise<KubeObject> {
    // Safe because the applier sends a whole object.
    this.#preview = (await this.#server.create(object)) ?? (object as KubeObject);
    return this.#preview;
  }

  async patch(type: LocalPatch['type'], patch: Json, { force = false } = {}): Promise<KubeObject> {
    const previous = this.#preview;
    const { fieldManager } = this.options;
    const write = { type, patch, force, fieldManager };
    this.#preview =
      previous === undefined
        ? await this.#patchLive(write)
        : await this.#patchAgain(previous, write);
    return this.#preview;
  }

  /** A client dry run has no response. */
  async #patchLive(write: LocalPatch): Promise<KubeObject> {
    const response = await this.#server.patch(write.type, write.patch, { force: write.force });
    if (response !== undefined) return response;
    // Safe because only a server-side apply patches a missing object, and it sends a whole one.
    if (this.#live === undefined) return write.patch as KubeObject;
    return this.#merge(this.#live, write);
  }

  /** The client merges the patch. The server then defaults, admits and validates the result. */
  async #patchAgain(previous: KubeObject, write: LocalPatch): Promise<KubeObject> {
    const merged = await this.#merge(previous, write);
    const checked = await this.#submit(merged);
    if (checked === undefined) return merged;
    const metadata = { ...checked.metadata };
    // The server has created a new object once more.
    const { uid, creationTimestamp } = previous.metadata;
    Object.assign(metadata, { uid, creationTimestamp });
    // The server has recorded an update instead of the apply.
    if (write.type === 'apply' && merged.metadata.managedFields !== undefined)
      metadata.managedFields = merged.metadata.managedFields;
    // The server has counted all writes as one.
    const { generation } = previous.metadata;
    if (generation !== undefined && generation !== this.#live?.metadata.generation)
      metadata.generation = generation + Number(raisesGeneration(previous, checked));
    return { ...checked, metadata };
  }

  async #merge(object: KubeObject, write: LocalPatch): Promise<KubeObject> {
    // Most dry runs send one request, and start faster without the server's code.
    const { patchLocally } = await import('./patch-locally.ts');
    return patchLocally(object, write, this.#schemas);
  }

  #submit(desired: KubeObject): Promise<KubeObject | undefined> {
    const live = this.#live;
    if (live === undefined) return this.#server.create(desired);
    const patch = createThreeWayPatch({ previous: live, desired, live }, undefined);
    return this.#server.patch('merge', patch);
  }
}

/** A Deployment's annotations count too (PrepareForUpdate in its registry strategy). */
function raisesGeneration(before: KubeObject, after: KubeObject): boolean {
  const countedPartOf = ({ metadata, ...content }: KubeObject): Json => {
    const isDeployment = content.apiVersion === 'apps/v1' && content.kind === 'Deployment';
    return { ...content, metadata: isDeployment ? (metadata.annotations ?? {}) : {} };
  };
  return !equalJson(countedPartOf(before), countedPartOf(after));
}
