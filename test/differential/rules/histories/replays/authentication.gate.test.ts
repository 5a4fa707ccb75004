import { testRecording } from './test-recording.js';

testRecording('authentication');
