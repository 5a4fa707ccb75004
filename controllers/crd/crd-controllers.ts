// Starts the CRD controllers for naming and establishing, finalizing, and APIService registration,
// all fed by one informer. They run only on the leader; every server serves CRDs itself.
import { CrdApiServiceRegistrar } from './apiservice-registration.ts';
import { CrdFinalizer } from './finalizer.ts';
import type { ControllerContext } from '../framework/types.ts';
import { CrdEstablisher } from './establishing.ts';
import type { ObservedCrds } from './observed-crds.ts';
import { resourceFor } from '../framework/listed-kinds.ts';
import { UnknownStateError, unreadableReason } from '../framework/lookup.ts';

/** Resolves once every existing CRD has been delivered to the controllers. */
export async function startCrdControllers(context: ControllerContext): Promise<void> {
  const { api } = context;
  const crdResource = resourceFor(api, 'CustomResourceDefinition');
  let revision = 0;
  const synced = async (group: string): Promise<void> => {
    await informer.synced;
    for (const name of informer.unreadablePaths())
      if (name.slice(name.indexOf('.') + 1) === group)
        throw new UnknownStateError(unreadableReason(crdResource.kind, name));
  };
  const observed: ObservedCrds = {
    resource: crdResource,
    synced,
    revision: () => revision,
    hasReached: (wanted) => informer.isSynced && wanted <= revision,
  };
  const establisher = new CrdEstablisher(context, observed);
  const finalizer = new CrdFinalizer(context, crdResource);
  const registrar = new CrdApiServiceRegistrar(context, observed);
  const informer = api.lister(crdResource).watch({
    signal: context.signal,
    onChange: ({ path, after }) => {
      revision = Math.max(revision, after?.revision ?? 0);
      const object = after?.read();
      establisher.onCrdChange(path, object);
      registrar.onCrdChange(path, object, after?.revision);
      if (object !== undefined) finalizer.onCrdChange(path, object);
    },
  });
  await informer.synced;
}
