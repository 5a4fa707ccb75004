// Runs in a thread: reads the one text that yaml-worker-client.ts gave it, says what it found, and ends. It is built into a file of its own
// (scripts/bundle.mjs), so that little is loaded for it.
import { parentPort, workerData } from 'node:worker_threads';
import { ApiError } from '../apimachinery/api-error.js';
import { stringifyJson } from '../apimachinery/json/json.js';
import { decodeValue } from '../schema/decode.js';
import type { YamlAnswer, YamlQuestion } from './yaml-worker-client.js';

function answer({ bytes, kind }: YamlQuestion): YamlAnswer {
  try {
    const { value, duplicates } = decodeValue(bytes, 'application/yaml', kind);
    return { json: stringifyJson(value), duplicates };
  } catch (error) {
    if (error instanceof ApiError) return { refusal: error.message };
    throw error;
  }
}

parentPort?.postMessage(answer(workerData as YamlQuestion)); // as: yaml-worker-client.ts sends it
