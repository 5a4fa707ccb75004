#!/usr/bin/env node
// A program for Pods that does what each request asks, and answers with the result or its error code.
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

let isHealthy = true;
const actions = {
  hostname,
  args: () => process.argv.slice(2).join(' '),
  env: (name) => process.env[name],
  read: (path) => readFileSync(path, 'utf8'),
  write: (path) => writeFileSync(path, hostname()),
  fetch: async (url) => (await fetch(url)).text(),
  log: (text) => console.log(text),
  exit: (code) => void setTimeout(() => process.exit(Number(code)), 50),
  fail: () => void (isHealthy = false),
};

createServer(async ({ url }, response) => {
  const [, action, argument] = /^\/(\w+)\??(.*)/.exec(url);
  if (action === 'health') return response.writeHead(isHealthy ? 200 : 503).end();
  try {
    response.end((await actions[action](argument)) ?? 'done');
  } catch (error) {
    response.end(error.code ?? error.cause.code);
  }
}).listen(80, () => console.log('listening'));

process.on('SIGTERM', () => {
  writeFileSync('/claim/signal', 'SIGTERM');
  process.exit(0);
});
