// The client that library users get from `connect()` and `cluster.client()`. It checks each call's
// arguments, and rejects unknown fields in whole objects. frontdesk's own code is typed, so it uses
// an ObjectClient directly.
import { deduplicate } from '../../runtime/collections/deduplicate.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { badRequest } from '../apimachinery/api-error.ts';
import type {
  DeleteOptions,
  KindRef,
  LocalClient,
  ObjectRef,
  Subresource,
  WriteOptions,
} from '../apimachinery/local-client-types.ts';
import {
  aName,
  checkDeletionScope,
  checkKind,
  checkNoMoreArguments,
  checkOptions,
  checkRef,
  optionTypes,
} from './check-arguments.ts';

/** The methods need no `this`, so a caller can destructure them. A failed check rejects. */
export const publicClient = (client: LocalClient): LocalClient => ({
  async get(ref, ...rest) {
    checkRef('client.get()', ref);
    checkOptionsWithSubresource('get', rest);
    return client.get(ref, ...rest);
  },
  async list(kind, ...rest) {
    checkCollectionCall('list', kind, rest);
    return client.list(kind, ...rest);
  },
  async *watch(kind, ...rest) {
    checkCollectionCall('watch', kind, rest);
    yield* client.watch(kind, ...rest);
  },
  async create(object, ...rest) {
    checkOptions('client.create()', rest, optionTypes.create);
    return client.create(object, strictByDefault(...rest));
  },
  async update(object, ...rest) {
    checkOptionsWithSubresource('update', rest);
    return client.update(object, strictByDefault(...rest));
  },
  async patch(ref, patch, ...rest) {
    checkRef('client.patch()', ref);
    checkOptionsWithSubresource('patch', rest);
    return client.patch(ref, patch, warnByDefault(...rest));
  },
  async change(ref, change, ...rest) {
    checkRef('client.change()', ref);
    checkOptionsWithSubresource('change', rest);
    return client.change(ref, change, strictByDefault(...rest));
  },
  async apply(object, ...rest) {
    checkOptionsWithSubresource('apply', rest);
    return client.apply(object, strictByDefault(...rest));
  },
  async delete(ref, ...rest) {
    checkRef('client.delete()', ref);
    checkOptions('client.delete()', rest, optionTypes.delete);
    return client.delete(ref, withUidOf(ref, ...rest));
  },
  async deleteCollection(kind, ...rest) {
    checkCollectionCall('deleteCollection', kind, rest);
    checkDeletionScope(kind, ...rest);
    return client.deleteCollection(kind, ...rest);
  },
  subresource(ref, name, ...extra) {
    checkNoMoreArguments('client.subresource()', extra);
    // Without a name, the calls would change the object itself.
    if (!aName.accepts(name))
      throw badRequest(
        `client.subresource() expects a name such as 'status', not ${formatOptionValue(name)}`,
      );
    return publicSubresource(client.subresource(ref, name), ref);
  },
});

function publicSubresource(client: Subresource, ref: ObjectRef): Subresource {
  const check = (method: keyof Subresource, rest: readonly unknown[]): void => {
    checkRef('client.subresource()', ref);
    checkOptions(`client.subresource().${method}()`, rest, optionTypes[method]);
  };
  return {
    async get(...rest) {
      check('get', rest);
      return client.get(...rest);
    },
    async create(body, ...rest) {
      check('create', rest);
      return client.create(body, strictByDefault(...rest));
    },
    async update(object, ...rest) {
      check('update', rest);
      return client.update(object, strictByDefault(...rest));
    },
    async patch(patch, ...rest) {
      check('patch', rest);
      return client.patch(patch, warnByDefault(...rest));
    },
    async apply(object, ...rest) {
      check('apply', rest);
      return client.apply(object, strictByDefault(...rest));
    },
  };
}

type Method = keyof typeof optionTypes;

function checkOptionsWithSubresource(method: Method, rest: readonly unknown[]): void {
  checkOptions(`client.${method}()`, rest, { ...optionTypes[method], subresource: aName });
}

function checkCollectionCall(method: Method, kind: KindRef, rest: readonly unknown[]): void {
  checkKind(`client.${method}()`, kind);
  checkOptions(`client.${method}()`, rest, optionTypes[method]);
}

/** A stale OwnerReference must not delete a later object that has the same name. */
function withUidOf(ref: ObjectRef, options: DeleteOptions = {}): DeleteOptions {
  const refUid = ref.metadata === undefined && 'uid' in ref ? ref.uid : undefined;
  if (typeof refUid !== 'string' || refUid === '') return options;
  const uid = options.preconditions?.uid ?? refUid;
  return { ...options, preconditions: { ...options.preconditions, uid } };
}

/** As in kubectl, a whole object may have no unknown field. */
const strictByDefault = (options: WriteOptions = {}): WriteOptions => ({
  ...options,
  fieldValidation: options.fieldValidation ?? 'Strict',
});

const printWarning = deduplicate((text) => {
  console.warn(`frontdesk: client.patch(): ${text}`);
});

/** As in kubectl, the server drops an unknown field of a patch, and its warning is printed. */
const warnByDefault = (options: WriteOptions = {}): WriteOptions => ({
  ...options,
  onWarning: options.onWarning ?? printWarning,
});
