// The step happens while the controller is down, so it must find the changes when it starts.
import { defineFault } from '../fault.ts';
import { performWhileDown } from '../shared/suspension.ts';

export const downtime = defineFault({
  name: 'downtime',
  set: 'default',
  summary: 'The step happens while the controller is down.',
  plan: () => [{ description: 'the controller is down' }],
  apply: performWhileDown,
});
