// Runs a sequence of writes against one object and reports field ownership, in the style of the
// structured-merge-diff tests.
import { displayPath } from '../../../apiserver/patch/managed-fields/path-element.ts';
import { pathsOf } from '../../../apiserver/patch/managed-fields/field-set.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Incremental } from '../../../apiserver/apimachinery/incremental.ts';
import type { Type } from '../../../apiserver/apimachinery/compiled-type.ts';
import { applyConfiguration, recordUpdate } from '../../../apiserver/patch/managed-fields/apply.ts';
import { parseFieldsV1 } from '../../../apiserver/patch/managed-fields/fields-v1.ts';
import {
  configMapType,
  deploymentType,
  podType,
  customType,
  serviceType,
} from './kubernetes-types.ts';

const types: Readonly<Record<string, Type>> = {
  ConfigMap: configMapType,
  Deployment: deploymentType,
  Pod: podType,
  Service: serviceType,
};

export interface Options {
  readonly force?: boolean;
  readonly subresource?: string;
  readonly ignoreFields?: readonly string[];
  readonly onlyFields?: readonly string[];
  readonly type?: Type;
}

/** Holds one object that several managers write. Each write advances the clock by a second. */
export class Script {
  live: KubeObject | undefined;
  #seconds = 0;

  get now(): string {
    return `2026-01-01T00:00:${String(this.#seconds).padStart(2, '0')}Z`;
  }

  apply(
    manager: string,
    applied: KubeObject,
    { force = false, type, ...rest }: Options = {},
  ): this {
    this.#seconds++;
    this.live = stored(
      runToCompletion(
        applyConfiguration({
          live: this.live,
          applied,
          type: type ?? typeOf(applied),
          manager,
          force,
          now: this.now,
          ...rest,
        }),
      ),
    );
    return this;
  }

  update(
    manager: string,
    change: (object: KubeObject) => void,
    { type, ...rest }: Options = {},
  ): this {
    this.#seconds++;
    const updated = structuredClone(this.live) ?? { apiVersion: '', kind: '', metadata: {} };
    change(updated);
    runToCompletion(
      recordUpdate({
        live: this.live,
        updated,
        type: type ?? typeOf(updated),
        manager,
        now: this.now,
        ...rest,
      }),
    );
    this.live = stored(updated);
    return this;
  }

  create(manager: string, object: KubeObject, options: Options = {}): this {
    return this.update(manager, (empty) => Object.assign(empty, structuredClone(object)), options);
  }

  /** Returns the owned paths, keyed by `manager operation[/subresource]`. */
  owners(): Record<string, string[]> {
    const entries = this.live?.metadata.managedFields ?? [];
    return Object.fromEntries(
      entries.map(({ manager = '', operation = '', subresource, fieldsV1 }) => [
        `${manager} ${operation}${subresource === undefined ? '' : `/${subresource}`}`,
        describeSet(parseFieldsV1(fieldsV1)).split('\n'),
      ]),
    );
  }

  get spec(): Json | undefined {
    return this.live?.['spec'];
  }
}

/** Runs an incremental computation to completion without yielding. */
export function runToCompletion<T>(steps: Incremental<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const typeOf = ({ kind }: KubeObject): Type => types[kind] ?? customType({});
const stored = (object: KubeObject): KubeObject => structuredClone(object);

export const configMap = (
  data: Record<string, string>,
  labels?: Record<string, string>,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'c', namespace: 'd', ...(labels === undefined ? {} : { labels }) },
  data,
});
export const deployment = (spec: JsonObject): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'd' },
  spec,
});
export const containers = (...list: Json[]): JsonObject => ({
  template: { spec: { containers: list } },
});

export function catchApiError(run: () => unknown): ApiError {
  try {
    run();
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}

/** Formats a field set with one path per line. */
export const describeSet = (set): string => [...pathsOf(set)].map(displayPath).join('\n');
