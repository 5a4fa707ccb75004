// Fills the heap of the server that preloads this file, while the file "full" exists. The server's
// own usage varies by several MiB, so the ballast is adjusted to the live heap again and again.
const { existsSync } = require('node:fs');
const { getHeapStatistics, setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');

const mebibyte = 2 ** 20;
const limitMiB = Number(/--max-old-space-size=(\d+)/.exec(process.env.NODE_OPTIONS)[1]);
// The usage must exceed 80% to raise the alarm, and stay below 85%, where updates are rejected too.
const targetMiB = 0.82 * limitMiB;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc');
const ballast = [];

function adjustBallast() {
  collectGarbage();
  const missingMiB = targetMiB - getHeapStatistics().used_heap_size / mebibyte;
  const ballastMiB = ballast.length + Math.round(missingMiB);
  while (ballast.length < ballastMiB) ballast.push(new Array(mebibyte / 8).fill(0.5));
  ballast.length = ballastMiB;
  // The server does not count the young generation, so this moves the last arrays out of it.
  collectGarbage();
}

setInterval(() => {
  if (existsSync('full')) adjustBallast();
  else ballast.length = 0;
}, 500).unref();
