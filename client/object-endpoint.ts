// The requests that the client commands send for one object.
import { ServerError, type ApiClient } from './api-client.ts';
import { parseTrustedJson, stringifyJson } from '../apiserver/apimachinery/json/json.ts';
import type { Json, KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { patchMediaTypes } from '../apiserver/apimachinery/patch-media-types.ts';

export interface WriteOptions {
  readonly fieldManager: string;
  readonly fieldValidation: 'Strict' | 'Warn' | 'Ignore';
  readonly dryRun: 'none' | 'client' | 'server';
  /** Whether a client-side apply warns of a live object without a last-applied annotation. */
  readonly warnsOfMissingAnnotation?: boolean | undefined;
  readonly onWarning: (text: string) => void;
}

/** The `fieldValidation` for each value of --validate. */
export const fieldValidations = { strict: 'Strict', warn: 'Warn', ignore: 'Ignore' } as const;

// Safe because the server responds to these requests with the object.
const parseObject = (body: string): KubeObject => parseTrustedJson(body) as KubeObject;

export type ObjectEndpoint = Pick<HttpEndpoint, 'options' | 'get' | 'create' | 'patch'>;

/** In a client dry run, the write methods send nothing and resolve to undefined. */
export class HttpEndpoint {
  readonly options: WriteOptions;
  readonly #client: ApiClient;
  readonly #path: string;
  /** Each warning is reported once per object. */
  readonly #warnings = new Set<string>();

  constructor(client: ApiClient, path: string, options: WriteOptions) {
    this.#client = client;
    this.#path = path;
    this.options = options;
  }

  /** Resolves to undefined if the object does not exist. */
  async get(): Promise<KubeObject | undefined> {
    try {
      return parseObject((await this.#client.send({ path: this.#path })).body);
    } catch (error) {
      if (error instanceof ServerError && error.code === 404) return undefined;
      throw error;
    }
  }

  create(object: Json): Promise<KubeObject | undefined> {
    const collection = this.#path.slice(0, this.#path.lastIndexOf('/'));
    return this.#write('POST', collection, 'application/json', object);
  }

  replace(object: Json): Promise<KubeObject | undefined> {
    return this.#write('PUT', this.#path, 'application/json', object);
  }

  patch(
    type: keyof typeof patchMediaTypes,
    patch: Json,
    { force = false } = {},
  ): Promise<KubeObject | undefined> {
    return this.#write('PATCH', this.#path, patchMediaTypes[type], patch, force);
  }

  async #write(
    method: string,
    path: string,
    contentType: string,
    content: Json,
    force = false,
  ): Promise<KubeObject | undefined> {
    const { fieldManager, fieldValidation, dryRun } = this.options;
    if (dryRun === 'client') return undefined;
    const query = new URLSearchParams({ fieldManager, fieldValidation });
    if (dryRun === 'server') query.set('dryRun', 'All');
    if (force) query.set('force', 'true');
    const { body, warnings } = await this.#client.send({
      method,
      path: `${path}?${query.toString()}`,
      contentType,
      body: stringifyJson(content),
    });
    for (const text of warnings) {
      if (!this.#warnings.has(text)) this.options.onWarning(text);
      this.#warnings.add(text);
    }
    return parseObject(body);
  }
}
