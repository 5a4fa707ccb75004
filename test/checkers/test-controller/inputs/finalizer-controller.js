// Gives each Widget a finalizer, and never removes it unless its arguments say otherwise.
import { call, follow, has, widgets } from './client.js';

const cache = new Map();
const patchFinalizers = (name, finalizers) =>
  call('PATCH', `${widgets}/${name}`, { metadata: { finalizers } }, 404);

await follow(widgets, cache, () => {
  for (const [name, { metadata }] of cache) {
    if (!metadata.deletionTimestamp) {
      if (!metadata.finalizers) void patchFinalizers(name, ['example.com/cleanup']);
    } else if (has('slow')) setTimeout(() => void patchFinalizers(name, null), 1500);
    else if (has('needs-server')) console.log('dial tcp db.example.com:5432: connection refused');
  }
});
