// One process, so that the libraries load once.
import "./signing.js";
import "./resending.js";
import "./paying_once.js";
import "./reading.js";
import "./bridging.js";
import "./endpoints.js";
import "./tokens.js";
import "./receivers.js";
import "./originations.js";
