// Makes one measurement, in a process that does nothing else.

import { serve } from "../../../test/support/child.js";
import { measureAccount, measureCopies, measureMemoryAccount } from "./idle.js";
import { measureMemberMemory } from "./member-memory.js";
import { measureProfile } from "./profile.js";

// tsx turns source maps on, and they make every new error more expensive.
process.setSourceMapsEnabled(false);

serve({ measureAccount, measureCopies, measureMemoryAccount, measureMemberMemory, measureProfile });
