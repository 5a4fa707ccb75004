// The path of a POST whose body asks for an action and is not stored: a Binding, an Eviction or a
// TokenRequest. The body is decoded, mutated and validated once, and only then acted on.
import type { MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { WritePrecondition } from '../../storage/index.ts';
import { WriteAdmissionRequest } from '../admission-request.ts';
import { writeParameters } from '../query-options.ts';
import { readBody, type BodyKind } from '../read-body.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { RestReply, RestRequest } from '../rest-request.ts';
import { createWriteContext, type WriteContext } from '../write-context.ts';

export interface Admitted {
  readonly body: KubeObject;
  /** The action must commit these together with its write. */
  readonly preconditions: readonly WritePrecondition[];
}

/** The steps share no state, so `act` cannot use a value from before admission. */
export interface Action {
  readonly kind: BodyKind;
  readonly applyDefaults?: (body: KubeObject) => void;
  /** Checks and completes the body between mutating and validating admission. */
  readonly prepare: (write: WriteContext, body: KubeObject) => MaybePromise<void>;
  readonly act: (write: WriteContext, admitted: Admitted) => Promise<RestReply>;
}

export const createActionHandler =
  ({ kind, applyDefaults, prepare, act }: Action) =>
  async (deps: RestDeps, request: RestRequest): Promise<RestReply> => {
    const parameters = writeParameters(request.query, 'CreateOptions');
    const write = createWriteContext(deps, request, parameters);
    const body = await readBody(deps, request, kind, parameters.fieldValidation, write.yielder);
    applyDefaults?.(body);

    const admission = new WriteAdmissionRequest(write, body, undefined);
    await deps.admission.mutate(admission);
    applyDefaults?.(body);
    await prepare(write, body);
    await deps.admission.validate(admission);
    deps.admission.renewInputsOnConflict(admission);
    return act(write, { body, preconditions: admission.preconditions });
  };
