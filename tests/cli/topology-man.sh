#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet-topology(5) and the pages of its subjects: each example is a valid topology, each built-in
# protocol and parameter is described, and the index of keys is up to date.
. "$(dirname "$0")/../lib.sh"
pages=("$top"/man/gossipnet-{topology,nodes,links,networks,ethernet,programs,clients,gossip,schedule}.5)
cd "$work" || exit 1

awk '/^\.Ed/ { inside = 0 }
	inside { print > sprintf("block%03d", n) }
	/^\.Bd -literal/ { inside = 1; n++ }' "${pages[@]}"
cp "$top/topo/cellular.trace" .
examples=0
for block in block*; do
	if grep -qE '^(nodes|generate|include):' "$block"; then
		examples=$((examples + 1))
		if said=$(gn validate "$block" 2>&1); then
			ok "an example: $said"
		else
			not_ok "the example that begins with \"$(head -n 1 "$block")\": $said"
		fi
	elif ! grep -q : "$block"; then
		cp "$block" pairs
	fi
done
within "examples in the manual" "$examples" 13 100

# words CODE: run Python code with the variable gossip set to that part of the JSON Schema.
words() {
	gn validate --schema | python3 -c "
import json, sys
gossip = json.load(sys.stdin)['properties']['gossip']
$1"
}
protocols=$(words 'print(*gossip["properties"]["protocol"]["anyOf"][0]["enum"], sep="\n")')
parameters=$(words 'print(*gossip["else"]["propertyNames"]["enum"], sep="\n")')
has "protocols in the schema" "$protocols" '^push-pull$'
has "parameters in the schema" "$parameters" '^beta$'
while read -r name; do
	check "$name is in the manual" grep -qE "^\.It Cm $name( |$)" "$top/man/gossipnet-gossip.5"
done <<<"$protocols
$parameters"

check "the index of keys can be generated" "$top/mk/key-index.py" keys.5
check "gossipnet-keys(5) is up to date (make schema)" diff "$top/man/gossipnet-keys.5" keys.5
finish
