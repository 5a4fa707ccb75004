import { testRecording } from './test-recording.js';

testRecording('scripts');
