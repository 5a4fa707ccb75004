// Only a timer refreshes `status.role`, which is harmless. The bug: if anything fails after the
// ConfigMap "first", "second" is never created.
import { has, parts } from '../client.js';
import { control, createChild, setStatus } from './control.js';

const delayMs = 8000;
let firstSeenMs;

control(async (widget) => {
  firstSeenMs ??= performance.now();
  if (await createChild(widget, parts, 'first')) await createChild(widget, parts, 'second');
  const isLate = performance.now() - firstSeenMs > delayMs - 100;
  if (isLate && has('late-object')) await createChild(widget, parts, 'third');
  await setStatus(widget, { role: isLate ? 'replica' : 'primary' });
  return isLate ? undefined : delayMs;
});
