// Describes a REST request to the admission chain.
import type { AdmissionRequest, Operation } from '../admission/chain.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { UserInfo } from '../apimachinery/user-info.ts';
import type { Resource } from '../kinds/resource.ts';
import type { WritePrecondition } from '../storage/index.ts';
import { toAdmissionOptions } from './query-options.ts';
import type { WriteContext } from './write-context.ts';
import type { RestRequest } from './rest-request.ts';

/**
 * The admission request of a create or an update. It is a class so that `signal` can stay lazy:
 * creating and aborting a signal is a noticeable part of a write, and few plugins read it.
 */
export class WriteAdmissionRequest implements AdmissionRequest {
  readonly operation: Operation;
  readonly verb: string | undefined;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly namespace: string | undefined;
  name: string;
  readonly nameInPath: string | undefined;
  readonly object: KubeObject;
  readonly oldObject: KubeObject | undefined;
  readonly user: UserInfo;
  readonly isDryRun: boolean;
  readonly warn: RestRequest['warn'];
  readonly annotate: RestRequest['annotate'];
  readonly id: string | undefined;
  readonly preconditions: WritePrecondition[] = [];
  readonly #write: WriteContext;

  /** `oldObject` is undefined for a create. */
  constructor(write: WriteContext, object: KubeObject, oldObject: KubeObject | undefined) {
    const { request } = write;
    const isCreate = oldObject === undefined;
    this.operation = isCreate ? 'CREATE' : 'UPDATE';
    this.verb = isCreate ? undefined : request.verb;
    this.resource = write.resource;
    this.subresource = request.subresource;
    this.namespace = object.metadata.namespace;
    this.name = request.name ?? object.metadata.name ?? '';
    this.nameInPath = isCreate ? request.name : undefined;
    this.object = object;
    this.oldObject = oldObject;
    this.user = request.user;
    this.isDryRun = write.parameters.isDryRun;
    this.warn = request.warn;
    this.annotate = request.annotate;
    this.id = request.id;
    this.#write = write;
  }

  get signal(): AbortSignal {
    return this.#write.request.signal;
  }

  get timeWebhooks(): RestRequest['timeWebhooks'] {
    return this.#write.request.timeWebhooks;
  }

  readonly options = (): JsonObject =>
    toAdmissionOptions(
      this.operation === 'CREATE' ? 'CreateOptions' : 'UpdateOptions',
      this.#write.request.query,
    );

  readonly expectGrowth = (bytes: number): void => {
    this.#write.yielder.expect(bytes);
  };
}

/** Returns the admission request for a deletion or a connection. */
export const admissionRequestOf = (
  {
    resource,
    subresource,
    namespace,
    name = '',
    user,
    warn,
    annotate,
    timeWebhooks,
    signal,
    id,
  }: RestRequest,
  fields: Pick<AdmissionRequest, 'operation' | 'options'> & Partial<AdmissionRequest>,
): AdmissionRequest => ({
  resource,
  subresource,
  namespace,
  name,
  object: undefined,
  oldObject: undefined,
  user,
  isDryRun: false,
  warn,
  annotate,
  timeWebhooks,
  signal,
  id,
  preconditions: [],
  ...fields,
});
