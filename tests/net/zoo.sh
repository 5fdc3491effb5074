#!/bin/bash
# SPDX-License-Identifier: MIT
# Run the checks of imported.sh on two real networks from the Internet Topology Zoo.
. "$(dirname "$0")/../lib.sh"
need_root
need_shared data/zoo
"$top/tests/net/imported.sh" "$top/../shared/data/zoo/AttMpls.gml" "$top/../shared/data/zoo/Geant2012.gml"
