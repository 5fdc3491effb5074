-- SPDX-License-Identifier: MIT
-- Wireshark dissector for gossipnet. It decodes gossip datagrams (the format is in gossipnet/protocol.h) and
-- shows whether each captured packet was lost, delayed or duplicated. To load it, see gossipnet-nodes(5).

local HEADER, DIGEST, RECORD, UPDATE, WORD = 20, 6, 16, 13, 8
local HAS_DIGEST, TO_THE_END, HAS_OWN = 1, 2, 4

local gossip = Proto("gossipnet", "gossipnet")
local f = {
	version = ProtoField.uint8("gossipnet.version", "Version"),
	kind = ProtoField.uint8("gossipnet.kind", "Kind"),
	flags = ProtoField.uint8("gossipnet.flags", "Flags", base.HEX),
	has_digest = ProtoField.bool("gossipnet.flags.digest", "Digest present", 8, nil, HAS_DIGEST),
	to_the_end = ProtoField.bool("gossipnet.flags.end", "Open-ended digest", 8, nil, TO_THE_END),
	has_own = ProtoField.bool("gossipnet.flags.own", "Protocol-specific data present", 8, nil, HAS_OWN),
	note = ProtoField.uint8("gossipnet.note", "Note"),
	number = ProtoField.uint32("gossipnet.number", "Number"),
	sent = ProtoField.uint64("gossipnet.sent", "Send time (monotonic clock, ns)"),
	digest = ProtoField.bytes("gossipnet.digest", "Digest"),
	knows = ProtoField.uint32("gossipnet.knows", "Known event"),
	event = ProtoField.uint32("gossipnet.event", "Event"),
	origin = ProtoField.uint32("gossipnet.origin", "Origin member"),
	origin_name = ProtoField.string("gossipnet.origin.name", "Origin"),
	hop = ProtoField.uint32("gossipnet.hop", "Hops from the origin to the sender"),
	record_note = ProtoField.uint16("gossipnet.event.note", "Note"),
	payload = ProtoField.bytes("gossipnet.payload", "Payload"),
	text = ProtoField.string("gossipnet.payload.text", "Payload text"),
	own = ProtoField.bytes("gossipnet.own", "Protocol-specific data"),
	word = ProtoField.uint64("gossipnet.word", "Argument", base.HEX),
	member = ProtoField.uint32("gossipnet.member", "Member"),
	member_name = ProtoField.string("gossipnet.member.name", "Node"),
	incarnation = ProtoField.uint32("gossipnet.member.incarnation", "Incarnation"),
	from = ProtoField.uint32("gossipnet.member.from", "Reported by member"),
	state = ProtoField.uint8("gossipnet.member.state", "State", base.DEC,
		{ [0] = "alive", "suspected", "dead", "left" }),
}
gossip.fields = f
local malformed = ProtoExpert.new("gossipnet.malformed", "Truncated datagram", expert.group.MALFORMED,
	expert.severity.ERROR)
gossip.experts = { malformed }

local interface = Field.new("frame.interface_description")
local comments = Field.new("frame.comment")

-- Each interface description in a capture names the member that sends on it. An event's origin always sends
-- first, so its name is known before other members forward the event.
local names, protocol = {}, nil

function gossip.init()
	names, protocol = {}, nil
end

local function learn_names()
	local description = interface()
	local node, member, of = string.match(description and description.value or "", "^(%S+) to .*, member (%d+) of (%S+)$")

	if node then
		names[tonumber(member)] = node
		protocol = of
	end
end

local function add_name(tree, field, range, member)
	if names[member] then
		tree:add(field, range, names[member]):set_generated()
	end
end

-- digest() and record() return the offset after the parsed item, or nil if the datagram is truncated.

local function digest(buffer, at, tree)
	if buffer:len() < at + DIGEST then
		return nil
	end
	local first, bits = buffer(at, 4):uint(), buffer(at + 4, 2):uint()
	local bytes = math.floor((bits + 7) / 8)

	if buffer:len() < at + DIGEST + bytes then
		return nil
	end
	local t = tree:add(f.digest, buffer(at, DIGEST + bytes))

	t:set_text(string.format("Digest: %d events starting at %d", bits, first + 1))
	for i = 0, bits - 1 do
		local byte = buffer(at + DIGEST + math.floor(i / 8), 1)

		if math.floor(byte:uint() / 2 ^ (i % 8)) % 2 == 1 then
			t:add(f.knows, byte, first + i + 1)
		end
	end
	return at + DIGEST + bytes
end

local function record(buffer, at, tree)
	if buffer:len() < at + RECORD then
		return nil
	end
	local size = buffer(at + 12, 2):uint()

	if buffer:len() < at + RECORD + size then
		return nil
	end
	local event, origin = buffer(at, 4):uint() + 1, buffer(at + 4, 4):uint()
	local t = tree:add(f.event, buffer(at, 4), event)

	t:set_len(RECORD + size)
	t:add(f.origin, buffer(at + 4, 4))
	add_name(t, f.origin_name, buffer(at + 4, 4), origin)
	t:add(f.hop, buffer(at + 8, 4))
	t:add(f.record_note, buffer(at + 14, 2))
	if size > 0 then
		local payload = buffer(at + RECORD, size)

		t:add(f.payload, payload)
		if not string.find(payload:raw(), "[^\32-\126]") then
			t:add(f.text, payload, payload:raw())
		end
	end
	return at + RECORD + size
end

-- swim and memberlist: an 8-byte argument, then membership updates.
local function own(buffer, at, tree)
	local t = tree:add(f.own, buffer(at))
	local left = buffer:len() - at

	if (protocol and protocol ~= "swim" and protocol ~= "memberlist") or left < WORD or (left - WORD) % UPDATE > 0 then
		return
	end
	t:add(f.word, buffer(at, WORD))
	for i = at + WORD, buffer:len() - UPDATE, UPDATE do
		local u = t:add(f.member, buffer(i, 4))

		u:set_len(UPDATE)
		add_name(u, f.member_name, buffer(i, 4), buffer(i, 4):uint())
		u:add(f.state, buffer(i + 12, 1))
		u:add(f.incarnation, buffer(i + 4, 4))
		u:add(f.from, buffer(i + 8, 4))
	end
end

local function header(buffer, tree)
	tree:add(f.version, buffer(2, 1))
	tree:add(f.kind, buffer(3, 1))
	local flags = tree:add(f.flags, buffer(4, 1))

	flags:add(f.has_digest, buffer(4, 1))
	flags:add(f.to_the_end, buffer(4, 1))
	flags:add(f.has_own, buffer(4, 1))
	tree:add(f.note, buffer(5, 1))
	tree:add(f.number, buffer(8, 4))
	tree:add(f.sent, buffer(12, 8))
	return buffer(4, 1):uint(), buffer(6, 2):uint()
end

-- Return the capture's comment on the packet, such as "gossip call: event 3 (config)".
local function summary()
	for _, comment in ipairs({ comments() }) do
		if string.find(comment.value, "^gossip") then
			return comment.value
		end
	end
	return "gossip"
end

local function is_ours(buffer)
	return buffer:len() >= HEADER and buffer(0, 3):uint() == 0x476e02 and buffer(4, 1):uint() < 8
end

function gossip.dissector(buffer, packet, root)
	if not is_ours(buffer) then
		return 0
	end
	learn_names()
	packet.cols.protocol = "gossipnet"
	packet.cols.info = summary()
	local tree = root:add(gossip, buffer())
	local flags, records = header(buffer, tree)
	local at = HEADER

	if flags % 2 == HAS_DIGEST then
		at = digest(buffer, at, tree)
	end
	for _ = 1, records do
		at = at and record(buffer, at, tree)
	end
	if not at then
		tree:add_proto_expert_info(malformed)
	elseif at < buffer:len() then
		own(buffer, at, tree)
	end
	return buffer:len()
end

-- A heuristic dissector is needed because a topology may change the port.
gossip:register_heuristic("udp", function(buffer, packet, root)
	return gossip.dissector(buffer, packet, root) > 0
end)
DissectorTable.get("udp.port"):add(61946, gossip)

-- Postdissector that shows the effect of the link on any captured packet.
local link = Proto("gossipnet_link", "gossipnet link emulation")
local l = {
	lost = ProtoField.bool("gossipnet.lost", "Lost"),
	delay = ProtoField.double("gossipnet.delay", "Link delay (ms)"),
	copies = ProtoField.uint32("gossipnet.copies", "Copies delivered"),
}
link.fields = l

function link.dissector(_, _, root)
	for _, comment in ipairs({ comments() }) do
		local delay = string.match(comment.value, "^came out of the link.* after ([%d.]+) ms$")
		local lost = comment.value == "lost on the link"

		if delay or lost then
			local tree = root:add(link)

			tree:add(l.lost, lost):set_generated()
			tree:add(l.copies, lost and 0 or tonumber(string.match(comment.value, "link (%d+) times") or 1)):set_generated()
			if delay then
				tree:add(l.delay, tonumber(delay)):set_generated()
			end
		end
	end
end
register_postdissector(link)
