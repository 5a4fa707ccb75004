// The loop that the controllers in this directory share.
import { call, follow, widgets } from '../client.js';

export const setStatus = ({ metadata }, status) =>
  call('PATCH', `${widgets}/${metadata.name}/status`, { status }, 404);

/** Creates an object that the Widget owns. Resolves to false if it exists. */
export async function createChild(widget, path, name, fields = {}) {
  const { apiVersion, kind, metadata } = widget;
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
  const { code } = await call(
    'POST',
    path,
    { metadata: { name, ownerReferences }, ...fields },
    409,
  );
  return code !== 409;
}

/** Reconciles each Widget after an event, after an error, and after the time that it returns. */
export function control(reconcile, otherPaths = []) {
  let work = Promise.resolve();
  let timer;
  function enqueueAfter(delayMs) {
    clearTimeout(timer);
    timer = setTimeout(enqueue, delayMs);
  }
  async function reconcileAll() {
    for (const widget of (await call('GET', widgets)).items) {
      const delayMs = await reconcile(widget);
      if (delayMs !== undefined) enqueueAfter(delayMs);
    }
  }
  function enqueue() {
    work = work.then(reconcileAll).catch(() => enqueueAfter(200));
  }
  for (const path of [widgets, ...otherPaths]) void follow(path, new Map(), enqueue);
}
