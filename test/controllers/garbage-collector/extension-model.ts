// A model of an extension server that stores Widgets.
import { EventEmitter, on } from 'node:events';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';

export const resource = {
  isAggregated: true,
  group: 'example.com',
  version: 'v1',
  plural: 'widgets',
  kind: 'Widget',
  scope: 'Namespaced',
  verbs: ['get', 'list', 'watch', 'patch', 'delete'],
};

export class ExtensionModel extends EventEmitter {
  readonly objects = new Map();
  state = { resources: [resource], unavailable: [], listCode: 200 };
  #revision = 0;

  resources = () => this.state.resources;
  unavailable = () => this.state.unavailable;
  uninstalled = () => this.state.uninstalled ?? [];

  setState(state) {
    this.state = { resources: [resource], unavailable: [], listCode: 200, ...state };
    this.emit('change');
  }

  onChange(listener) {
    this.on('change', listener);
    return () => this.off('change', listener);
  }

  put(object) {
    const { name } = object.metadata;
    const resourceVersion = String(++this.#revision);
    Object.assign(object.metadata, { namespace: 'default', uid: name, resourceVersion });
    this.objects.set(name, object);
    this.emit('event', { type: 'MODIFIED', object });
    return object;
  }

  remove(name) {
    this.emit('event', { type: 'DELETED', object: this.objects.get(name) });
    this.objects.delete(name);
  }

  /** Ends the watches, so that they miss later changes. */
  expireWatches() {
    this.emit('event', { type: 'ERROR' });
  }

  client = (_user, signal) => ({
    get: async ({ name }) => {
      if (this.state.listCode === 503) throw new ApiError(503, '', 'unavailable');
      if (!this.objects.has(name)) throw new ApiError(404, 'NotFound', name);
      return structuredClone(this.objects.get(name));
    },
    list: async () => {
      if (this.state.listCode !== 200) throw new ApiError(this.state.listCode, '', 'no list');
      return { items: [...this.objects.values()], resourceVersion: String(this.#revision) };
    },
    watch: () => this.#watch(signal),
    delete: async ({ name }) => this.remove(name),
    updateMetadata: async (_ref, object) => void this.put(object),
  });

  async *#watch(signal) {
    for await (const [event] of on(this, 'event', { signal })) yield event;
  }
}
