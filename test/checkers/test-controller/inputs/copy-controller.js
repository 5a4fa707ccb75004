// Copies the data of the ConfigMap "app" to the ConfigMap "copy", with the resourceVersion that it has
// copied. It does not watch, but lists at the interval of its first argument, in milliseconds. It is
// correct unless its other arguments name bugs.
import { setTimeout as delay } from 'node:timers/promises';
import { call, has, parts as configMaps } from './client.js';

const versionKey = 'example.com/from-version';
let hasSeenApp = false;
/** The version of "app" that a bug has wrongly marked as copied. */
let adoptedVersion;

async function reconcile() {
  const { items } = await call('GET', configMaps);
  const [app, copy] = ['app', 'copy'].map((name) => items.find((it) => it.metadata.name === name));
  if (app === undefined) return copy && call('DELETE', `${configMaps}/copy`, {});
  const isFirstPass = !hasSeenApp;
  hasSeenApp = true;
  const annotations = has('no-version') ? {} : { [versionKey]: app.metadata.resourceVersion };
  const wanted = { metadata: { name: 'copy', annotations }, data: app.data };
  if (copy === undefined) return call('POST', configMaps, wanted);
  if (isFirstPass && has('adopts-copy')) adoptedVersion = app.metadata.resourceVersion;
  if (adoptedVersion === app.metadata.resourceVersion) return;
  if (isFirstPass && has('keeps-version')) {
    adoptedVersion = app.metadata.resourceVersion;
    return call('PUT', `${configMaps}/copy`, { ...copy, data: app.data });
  }
  const hasVersion = copy.metadata.annotations?.[versionKey] === annotations[versionKey];
  if (!hasVersion || copy.data.image !== app.data.image)
    await call('PUT', `${configMaps}/copy`, wanted);
}

if (has('optional-list')) await call('GET', '/api/v1/nodes', undefined, 403);
for (;;) {
  await reconcile().catch((error) => console.error(error.message));
  await delay(Number(process.argv[2]));
}
