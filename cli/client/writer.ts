// The common part of the commands that act on one object after another, such as label and scale: the
// connection, the options of their requests, and the line or the object that they print.
import { getObjects } from '../../apiserver/apimachinery/field-accessors.ts';
import { toJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { withoutManagedFields } from '../../apiserver/apimachinery/without-managed-fields.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { dryRunSuffixes } from '../../client/manifests/manifests.ts';
import { fieldValidations, HttpEndpoint, type WriteOptions } from '../../client/object-endpoint.ts';
import { formatObjectName, type ServedResource } from '../../client/rest-mapper.ts';
import { formatValue } from '../commands/inspect-format.ts';
import { compileFlag, parseTemplate, type Template } from '../output/json-path-template.ts';
import { connect, reportError, reportWarning, type ClientHost } from './host.ts';
import { withMissingNamespace } from './missing-namespace.ts';
import { isSecret } from './secret-mask.ts';
import type { Planner, Target } from './targets.ts';
import type { WriteFlags } from './write-flags.ts';

type Flags = Partial<WriteFlags> & {
  readonly validate?: keyof typeof fieldValidations | undefined;
};
type ResourceName = Pick<ServedResource, 'groupVersion' | 'singular'>;

export class Writer {
  readonly #host: ClientHost;
  readonly #flags: Flags;
  readonly #options: WriteOptions;
  readonly #format: string | undefined;
  readonly #template: Template | undefined;
  #printedCount = 0;

  /** Checks -o, so that an invalid template is reported before anything is written. */
  constructor(verb: string, flags: Flags, host: ClientHost) {
    const [format, text = ''] = flags.output?.split(/=(.*)/s) ?? [];
    this.#host = host;
    this.#flags = flags;
    this.#format = format;
    this.#template =
      format === 'jsonpath' ? compileFlag('-o jsonpath', parseTemplate, text) : undefined;
    this.#options = {
      fieldManager: `${host.name}-${verb}`,
      fieldValidation: fieldValidations[flags.validate ?? 'warn'],
      dryRun: flags['dry-run'] ?? 'none',
      onWarning: (warning) => {
        reportWarning(host, warning);
      },
    };
  }

  async withClient<T>(action: (client: ApiClient) => Promise<T>): Promise<T> {
    const client = await connect(this.#host, this.#flags);
    try {
      return await action(client);
    } finally {
      client.close();
    }
  }

  /** Resolves to the exit code. As in kubectl, a target that fails does not stop the others. */
  forEachTarget(
    plan: Planner,
    write: (target: Target, client: ApiClient) => Promise<void>,
  ): Promise<number> {
    return this.withClient(async (client) => {
      const { targets, isComplete } = await plan(client);
      let exitCode = isComplete ? 0 : 1;
      for (const target of targets) {
        try {
          await write(target, client);
        } catch (error) {
          const cause = await withMissingNamespace(error, client, target.namespace);
          reportError(this.#host, cause, target.source);
          exitCode = 1;
        }
      }
      return exitCode;
    });
  }

  endpoint(client: ApiClient, path: string): HttpEndpoint {
    return new HttpEndpoint(client, path, this.#options);
  }

  /** Prints a line such as `pod/web created`, or the object in the format of -o. */
  print(resource: ResourceName, object: KubeObject, result: string): void {
    const name = formatObjectName(resource, object.metadata.name ?? '');
    const format = this.#format;
    const { stdout } = this.#host;
    if (format !== undefined && format !== 'name' && holdsSecret(object))
      this.#host.protectStdout?.();
    if (format === 'yaml' && this.#printedCount++ > 0) stdout('---\n');
    if (format === undefined) stdout(`${name} ${result}${dryRunSuffixes[this.#options.dryRun]}\n`);
    else if (format === 'name') stdout(`${name}\n`);
    else if (this.#template !== undefined) stdout(this.#template(toJson(object)));
    else stdout(formatValue(withoutManagedFields(object), format, true));
  }

  /** Prints the objects in the format of -o. As in `kubectl apply`, several make one List. */
  printAll(objects: readonly KubeObject[]): void {
    const items = this.#template === undefined ? objects.map(withoutManagedFields) : [...objects];
    const list = { apiVersion: 'v1', kind: 'List', metadata: {}, items };
    for (const object of items.length > 1 && this.#format !== 'name' ? [list] : items)
      this.print(
        { groupVersion: object.apiVersion, singular: object.kind.toLowerCase() },
        object,
        '',
      );
  }
}

// Safe because the server responds to a GET with the object.
export const readObject = async (client: ApiClient, path: string): Promise<KubeObject> =>
  (await client.json({ path })) as KubeObject;

const holdsSecret = (object: KubeObject): boolean =>
  isSecret(object) || getObjects(object, 'items').some(({ kind }) => kind === 'Secret');
