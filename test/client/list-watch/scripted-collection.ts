import { EventEmitter, on } from 'node:events';
import { ApiError } from '../../../client/index.ts';

export const failure = (code) => new ApiError(code, 'Unknown', `status ${code}`);

/** Lets the promises that wait for no timer and no I/O settle. */
export const settle = () => new Promise(setImmediate);

/** The server's side of lists and watches, for responses that a real one rarely sends. */
export class ScriptedCollection {
  /** The requests so far, such as `list 500` with the limit or `watch 7` with the resourceVersion. */
  requests = [];
  options = [];
  /** The next responses to lists: a page, an error or `'hang'`. */
  pages = [];
  #watches = new EventEmitter();

  list = async (options) => {
    this.requests.push(`list ${options.limit ?? 'all'}`);
    this.options.push(options);
    const page = this.pages.shift() ?? { items: [], metadata: { resourceVersion: '7' } };
    if (page instanceof Error) throw page;
    if (page !== 'hang') return page;
    await EventEmitter.once(options.signal, 'abort');
    throw options.signal.reason;
  };

  watch = (options) => {
    this.requests.push(`watch ${options.resourceVersion}`);
    this.options.push(options);
    return this.#stream(options.signal);
  };

  /** Sends an event, an error or `'end'` to the open watch. */
  async send(message) {
    await settle();
    this.#watches.emit('message', message);
    await settle();
  }

  async *#stream(signal) {
    try {
      for await (const [message] of on(this.#watches, 'message', { signal })) {
        if (message === 'end') return;
        if (message instanceof Error) throw message;
        yield message;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}
