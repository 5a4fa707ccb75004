import { testRecording } from './test-recording.js';

testRecording('flow-control');
