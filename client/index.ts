/**
 * A client, an informer and a controller loop for any Kubernetes API server. Importing this module
 * loads no server. docs/guides/list-and-watch.md builds a controller with it.
 *
 * @example
 *   import { connect, startInformer } from 'frontdesk/client';
 *
 *   await startInformer(await connect(), { apiVersion: 'v1', kind: 'Pod' }, {
 *     onEvent: ({ type, object }) => console.log(type, object.metadata.name),
 *   });
 *
 * @packageDocumentation
 */

export { ApiError } from '../apiserver/apimachinery/api-error.ts';
export type { ObjectMeta } from '../apiserver/apimachinery/kube-object.ts';
export type * from '../apiserver/apimachinery/local-client-types.ts';
export type * from '../schemas/built-in-types.js';
export { connect, type Client, type ConnectOptions } from './connect.ts';
export { setCondition, type ConditionUpdate } from './controller/conditions.ts';
export type { LeaderElectionOptions } from './controller/leader-election.ts';
export {
  generationChanged,
  type Cache,
  type ControllerContext,
  type ControllerDefinition,
  type ControllerOptions,
  type EventOptions,
  type IndexedCache,
  type MappedKind,
  type ReconcileResult,
  type RunControllerOptions,
  type RunControllersOptions,
  type WatchedKind,
} from './controller/options.ts';
export { defineController, runController, runControllers } from './controller/run-controllers.ts';
export { keyOf } from '../apiserver/apimachinery/object-key.ts';
export { defineKind, kinds } from './kinds.ts';
export {
  startInformer,
  type Informer,
  type InformerEvent,
  type InformerOptions,
} from './list-watch/informer.ts';
export type { Kind, Typed, TypedClient } from './typed-client.ts';
