// Sets up the situation of a challenge, as a client of the cluster in the learner's directory.
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import type { ControlCommand } from '../../console/events.ts';
import {
  incrementIntervalMs,
  type Counter,
  type ObjectRef,
  type SetupAction,
} from '../../console/lessons/challenges/challenge.ts';

/** What the subcommands of `frontdesk learn` need besides an API client. */
export interface LearnDeps {
  /** Resolves to the console's confirmation. */
  readonly send: (command: ControlCommand) => Promise<string>;
  /** Resolves to the URL of the cluster's API server. */
  readonly readServerUrl: () => Promise<string>;
  readonly writeFile: (name: string, text: string) => Promise<void> | void;
  /** Also prints a confirmation. */
  readonly saveSnapshot: (name: string) => Promise<unknown>;
}

interface StoredObject {
  readonly metadata: { readonly resourceVersion: string };
  readonly data?: Readonly<Record<string, string>>;
}

const mergePatch = { method: 'PATCH', contentType: 'application/merge-patch+json' };
const deletionPollMs = 100;
const maxDeletionMs = 60_000;
const fillBytes = 500_000;
const maxFillWrites = 20;

const collectionOf = ({ plural, namespace }: ObjectRef): string =>
  namespace === undefined ? `/api/v1/${plural}` : `/api/v1/namespaces/${namespace}/${plural}`;

const pathOf = (object: ObjectRef): string => `${collectionOf(object)}/${object.name}`;

const hasCode = (error: unknown, code: number): boolean =>
  error instanceof ServerError && error.code === code;

export class ChallengeSetup {
  readonly #client: ApiClient;
  readonly #deps: LearnDeps;
  #revision = 0;

  constructor(client: ApiClient, deps: LearnDeps) {
    this.#client = client;
    this.#deps = deps;
  }

  /** The revision of the last `create` or `patch`, or 0 if there was none. */
  get revision(): number {
    return this.#revision;
  }

  async run(action: SetupAction): Promise<unknown> {
    switch (action.type) {
      case 'create':
        await this.#delete(action.object);
        return this.#write(action);
      case 'patch':
        return this.#write(action);
      case 'delete':
        return this.#delete(action.object);
      case 'fill':
        return this.#fill(action.object);
      case 'file':
        return this.#deps.writeFile(action.name, this.#expand(action.text));
      case 'snapshot':
        return this.#deps.saveSnapshot(action.name);
      case 'control':
        return this.#deps.send(action.command);
    }
  }

  /** Increments the counter and yields each new value, until its object is deleted. */
  async *increment({ object, entry, manager }: Counter): AsyncGenerator<number> {
    for (;;) {
      await this.#client.pause(incrementIntervalMs);
      try {
        // Safe because the path names a ConfigMap.
        const { metadata, data } = (await this.#client.json({
          path: pathOf(object),
        })) as StoredObject;
        const count = (Number(data?.[entry]) || 0) + 1;
        const body = JSON.stringify({
          metadata: { resourceVersion: metadata.resourceVersion },
          data: { [entry]: String(count) },
        });
        await this.#client.send({
          ...mergePatch,
          path: `${pathOf(object)}?fieldManager=${manager}`,
          body,
        });
        yield count;
      } catch (error) {
        if (hasCode(error, 404)) return;
        if (!hasCode(error, 409)) throw error;
      }
    }
  }

  async #write(action: Extract<SetupAction, { type: 'create' | 'patch' }>): Promise<void> {
    const { type, object, data, manager = 'challenge' } = action;
    const query = `?fieldManager=${manager}`;
    const body = this.#expand(JSON.stringify({ metadata: { name: object.name }, data }));
    const request =
      type === 'create'
        ? { method: 'POST', path: collectionOf(object) + query, body }
        : { ...mergePatch, path: pathOf(object) + query, body };
    // Safe because the response to a write is the object.
    const { metadata } = (await this.#client.json(request)) as StoredObject;
    this.#revision = Number(metadata.resourceVersion);
  }

  async #fill(object: ObjectRef): Promise<void> {
    try {
      for (let count = 0; count < maxFillWrites; count++) {
        await this.#write({
          type: 'patch',
          object,
          data: { scan: String(count).padEnd(fillBytes, '.') },
        });
        // The quota counts only the writes that have reached the file, which this waits for.
        await this.#deps.send({ type: 'storage', action: 'space' });
      }
    } catch (error) {
      if (hasCode(error, 500)) return;
      throw error;
    }
    throw new Error('the store did not reach its quota');
  }

  /** Waits until the object is gone, because a namespace is emptied first. */
  async #delete(object: ObjectRef): Promise<void> {
    const path = pathOf(object);
    try {
      await this.#client.send({ method: 'DELETE', path: `${path}?gracePeriodSeconds=0` });
      for (let waitedMs = 0; waitedMs < maxDeletionMs; waitedMs += deletionPollMs) {
        await this.#client.send({ path });
        await this.#client.pause(deletionPollMs);
      }
    } catch (error) {
      if (hasCode(error, 404)) return;
      throw error;
    }
    throw new Error(`${object.plural}/${object.name} is still being deleted; check its finalizers`);
  }

  #expand(text: string): string {
    return text.replaceAll('$revision', String(this.#revision));
  }
}
