// Creates four ConfigMaps in one loop. With `stays-degraded`, an error stays in the status for good.
import { has, parts } from '../client.js';
import { control, createChild, setStatus } from './control.js';

control(
  async (widget) => {
    try {
      for (const name of ['a', 'b', 'c', 'd']) await createChild(widget, parts, name);
    } catch (error) {
      if (has('stays-degraded')) await setStatus(widget, { degraded: true });
      throw error;
    }
  },
  [parts],
);
