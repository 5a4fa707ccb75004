// node:assert/strict for a browser.
export { default } from '../../../console/ui/lab/browser-assert.ts';
