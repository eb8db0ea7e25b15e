// Runs before each test file.

import { enableAssertions } from "../../src/base/core/assert.js";

enableAssertions();
