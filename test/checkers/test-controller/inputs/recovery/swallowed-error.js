// Two bugs. An error at the ConfigMap ends in the phase Failed for good. An error at the Secret is
// swallowed, so the Widget is Ready without it.
import { parts, secrets } from '../client.js';
import { control, createChild, setStatus } from './control.js';

control(async (widget) => {
  if (widget.status?.phase) return;
  try {
    await createChild(widget, parts, 'config');
  } catch {
    await setStatus(widget, { phase: 'Failed' });
    return;
  }
  await createChild(widget, secrets, 'password').catch(console.error);
  await setStatus(widget, { phase: 'Ready' });
});
