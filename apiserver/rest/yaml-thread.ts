// Runs in a thread: reads the one text that long-yaml.ts gave it, says what it found, and ends. It is built into a file of its own
// (scripts/bundle.mjs), so that little is loaded for it.
import { parentPort, workerData } from 'node:worker_threads';
import { ApiError } from '../object/api-error.js';
import { stringifyJson } from '../object/json.js';
import { decodeValue } from '../types/decode.js';
import type { YamlAnswer, YamlQuestion } from './long-yaml.js';

function answer({ bytes, kind }: YamlQuestion): YamlAnswer {
  try {
    const { value, duplicates } = decodeValue(bytes, 'application/yaml', kind);
    return { json: stringifyJson(value), duplicates };
  } catch (error) {
    if (error instanceof ApiError) return { refusal: error.message };
    throw error;
  }
}

parentPort?.postMessage(answer(workerData as YamlQuestion)); // as: long-yaml.ts sends it
