// Starts the CRD controllers for naming and establishing, finalizing, and APIService registration,
// all fed by one informer. They run only on the leader; every server serves CRDs itself.
import { cacheOf } from '../../rest/rest-deps.js';
import { inform } from '../../storage/informer.js';
import { CrdApiServices } from './apiservice-registration.js';
import { CrdCleaner } from './finalizer.js';
import type { ControllerContext } from '../framework/types.js';
import { CrdEstablisher } from './establishing.js';
import { definitionsOf } from './crd-serving.js';

/** Resolves once every existing CRD has been delivered to the controllers. */
export async function startDefinitionControllers(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const definitions = definitionsOf(rest);
  let revision = 0;
  const told = { resource: definitions, synced: () => synced, revision: () => revision };
  const establisher = new CrdEstablisher(context, told);
  const cleaner = new CrdCleaner(context, definitions);
  const services = new CrdApiServices(context, told);
  const { synced } = inform({
    ...context,
    cache: () => cacheOf(rest, definitions),
    tell: ({ path, after }) => {
      revision = Math.max(revision, after?.revision ?? 0);
      const object = after?.read();
      establisher.look(path, object);
      services.look(path, object, after?.revision);
      if (object !== undefined) cleaner.look(path, object);
    },
  });
  await synced;
}
