/* SPDX-License-Identifier: MIT */
/* Resolves a protocol's name, and loads a plugin only if its description satisfies the protocol interface. */
#include "plugin/plugin.h"

#include <dlfcn.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/proto.h"

#define SYMBOL		"gossipnet_protocol"
#define NAME_LENGTH_MAX 31

/* A plugin's names appear in files and tables next to the built-in names, so they follow the same rules. */
static bool is_name(const char *name, const char *separators)
{
	size_t n = name ? strnlen(name, NAME_LENGTH_MAX + 1) : 0;

	if (!n || n > NAME_LENGTH_MAX)
		return false;
	for (size_t i = 0; i < n; i++) {
		bool letter = name[i] >= 'a' && name[i] <= 'z', digit = name[i] >= '0' && name[i] <= '9';

		if (!letter && (!i || (!digit && !strchr(separators, name[i]))))
			return false;
	}
	return true;
}

static bool is_line(const char *help)
{
	return help && *help && !strchr(help, '\n');
}

static int64_t n_choices(const struct gn_parameter *k)
{
	int64_t n = 0;

	while (k->choices && k->choices[n])
		n++;
	return n;
}

static int64_t min_value(const struct gn_parameter *k)
{
	return k->type == GN_PARAMETER_CHOICE || k->type == GN_PARAMETER_SWITCH ? 0 : k->min;
}

static int64_t max_value(const struct gn_parameter *k)
{
	return k->type == GN_PARAMETER_CHOICE	? n_choices(k) - 1
	       : k->type == GN_PARAMETER_SWITCH ? 1
						: k->max;
}

/* Return NULL, or a description of the error in the parameter's range or default. */
static const char *range_error(const struct gn_parameter *k)
{
	switch (k->type) {
	case GN_PARAMETER_WHOLE:
	case GN_PARAMETER_DECIMAL:
	case GN_PARAMETER_SWITCH:
		break;
	case GN_PARAMETER_MESSAGE:
		if (k->min < 1 || k->max > GN_MESSAGE_DATAGRAMS_MAX)
			return "must have a range within 1 to GN_MESSAGE_DATAGRAMS_MAX datagrams";
		break;
	case GN_PARAMETER_DURATION:
		if (k->min < 0)
			return "is a duration with a negative min";
		break;
	case GN_PARAMETER_CHOICE:
		if (max_value(k) < 0)
			return "is a choice without choices";
		break;
	default: /* a plugin may supply any value */
		return "has an unknown type";
	}
	if (min_value(k) > max_value(k))
		return "has a min above its max";
	return k->value < min_value(k) || k->value > max_value(k) ? "has a default outside its range" : NULL;
}

static const struct gn_parameter *find(const struct gn_protocol *p, const char *name)
{
	for (uint32_t i = 0; name && i < p->n_parameters; i++) {
		if (!strcmp(p->parameters[i].name, name))
			return &p->parameters[i];
	}
	return NULL;
}

static int check_parameters(const struct gn_protocol *p, const char *where, struct gn_err *err)
{
	if (p->n_parameters > GN_PARAMETERS_MAX)
		return gn_fail(err, -EINVAL,
			       "%s: the protocol has %u parameters, more than GN_PARAMETERS_MAX (%d)", where,
			       p->n_parameters, GN_PARAMETERS_MAX);
	if (p->n_parameters && !p->parameters)
		return gn_fail(err, -EINVAL, "%s: parameters is NULL, but n_parameters is %u", where,
			       p->n_parameters);
	for (uint32_t i = 0; i < p->n_parameters; i++) {
		const struct gn_parameter *k = &p->parameters[i];

		if (!is_name(k->name, "_"))
			return gn_fail(err, -EINVAL,
				       "%s: the name of parameter %u must be 1 to %d "
				       "lower-case letters, digits and _",
				       where, i, NAME_LENGTH_MAX);
		if (find(p, k->name) != k)
			return gn_fail(err, -EINVAL, "%s: two parameters are called %s", where, k->name);
		const char *error = is_line(k->help) ? range_error(k) : "needs a one-line help text";

		if (error)
			return gn_fail(err, -EINVAL, "%s: parameter %s %s", where, k->name, error);
	}
	return 0;
}

/* Return NULL, or a description of the error in the preset. */
static const char *preset_error(const struct gn_protocol *p, const struct gn_preset *preset)
{
	const struct gn_parameter *k = find(p, preset->key);

	if (preset->parameter && !find(p, preset->parameter))
		return "depends on a parameter that does not exist";
	if (!k && (!preset->key || strcmp(preset->key, "period") != 0))
		return "sets a key that is neither a parameter nor \"period\"";
	if (k ? preset->value < min_value(k) || preset->value > max_value(k) : preset->value <= 0)
		return "sets a value outside the range of its key";
	return NULL;
}

/* Check the fields that were added in ABI version 5. */
static int check_membership(const struct gn_protocol *p, const char *where, struct gn_err *err)
{
	if (p->membership_parameter && p->membership_parameter >= p->n_parameters)
		return gn_fail(err, -EINVAL, "%s: membership_parameter is %u, but n_parameters is %u", where,
			       p->membership_parameter, p->n_parameters);
	if (p->n_presets && !p->presets)
		return gn_fail(err, -EINVAL, "%s: presets is NULL, but n_presets is %u", where, p->n_presets);
	for (uint32_t i = 0; i < p->n_presets; i++) {
		const char *error = preset_error(p, &p->presets[i]);

		if (error)
			return gn_fail(err, -EINVAL, "%s: preset %u %s", where, i, error);
	}
	return 0;
}

/* Check the fields that were added in ABI version 6. */
static int check_streams(const struct gn_protocol *p, const char *where, struct gn_err *err)
{
	const char *const *kinds = p->message_kinds;

	if ((unsigned)p->streams > GN_STREAMS_ALWAYS)
		return gn_fail(err, -EINVAL, "%s: streams is %u, which is not a value of enum gn_stream_use",
			       where, (unsigned)p->streams);
	if (p->streams == GN_STREAMS_NEVER)
		return kinds ? gn_fail(err, -EINVAL,
				       "%s: message_kinds is set, but streams is GN_STREAMS_NEVER", where)
			     : 0;
	if (!kinds || !*kinds)
		return gn_fail(err, -EINVAL,
			       "%s: the protocol uses streams, so message_kinds needs at least one name",
			       where);
	for (unsigned i = 0; kinds[i]; i++) {
		if (i == GN_MESSAGE_KINDS_MAX)
			return gn_fail(
				err, -EINVAL,
				"%s: message_kinds must end with NULL after at most GN_MESSAGE_KINDS_MAX (%d) names",
				where, GN_MESSAGE_KINDS_MAX);
		if (!is_name(kinds[i], "_"))
			return gn_fail(err, -EINVAL,
				       "%s: the name of message kind %u must be 1 to %d "
				       "lower-case letters, digits and _",
				       where, i, NAME_LENGTH_MAX);
		for (unsigned k = 0; k < i; k++) {
			if (!strcmp(kinds[k], kinds[i]))
				return gn_fail(err, -EINVAL, "%s: two message kinds are called %s", where,
					       kinds[i]);
		}
	}
	return 0;
}

int gn_plugin_check(const struct gn_protocol *p, const char *where, struct gn_err *err)
{
	/* The layout of the other fields depends on .abi, so check it first. */
	if (p->abi > GN_PROTOCOL_ABI || p->abi < GN_PROTOCOL_ABI_BEFORE)
		return gn_fail(err, -EINVAL,
			       "%s was compiled for version %u of the protocol interface, but this gossipnet "
			       "has version %d; recompile it against the installed gossipnet/protocol.h",
			       where, p->abi, GN_PROTOCOL_ABI);
	if (!is_name(p->name, "_-"))
		return gn_fail(err, -EINVAL,
			       "%s: the protocol's name must be 1 to %d "
			       "lower-case letters, digits, - and _",
			       where, NAME_LENGTH_MAX);
	if (!is_line(p->help))
		return gn_fail(err, -EINVAL, "%s: the protocol needs a one-line help text", where);
	if (!p->sizes || !p->step)
		return gn_fail(err, -EINVAL, "%s: the protocol has no %s()", where,
			       p->sizes ? "step" : "sizes");
	int r = check_parameters(p, where, err);

	if (!r && p->abi >= GN_ABI_MEMBERSHIP)
		r = check_membership(p, where, err);
	if (!r && p->abi >= GN_ABI_STREAMS)
		r = check_streams(p, where, err);
	return r;
}

/* The built-in swim and gossipsub are newer than the plugin interface, so existing plugins may use those
 * names. */
static bool is_taken(const struct gn_protocol *p)
{
	if (!strcmp(p->name, "gossipsub"))
		return p->abi >= GN_ABI_STREAMS;
	return gn_protocol_find(p->name) && strcmp(p->name, "swim") != 0;
}

static int load(const char *path, const struct gn_protocol **ret, struct gn_err *err)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return gn_fail(err, -EINVAL, "cannot load %s: %s", path, strerror(errno));
	/* dlopen() would block on a FIFO, and gives a misleading error for a directory. */
	if (!S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "cannot load %s: not a regular file", path);
	/* Resolve all symbols now, so that a missing function is reported here and not in the middle of a
	 * run. */
	void *object = dlopen(path, RTLD_NOW | RTLD_LOCAL);

	if (!object)
		/* dlerror() starts with the path */
		return gn_fail(err, -EINVAL, "cannot load %s", dlerror());
	const struct gn_protocol *p = dlsym(object, SYMBOL);

	if (!p)
		return gn_fail(err, -EINVAL,
			       "%s is not a protocol plugin: it does not export the symbol " SYMBOL, path);
	const int r = gn_plugin_check(p, path, err);

	if (r)
		return r;
	if (is_taken(p))
		return gn_fail(err, -EINVAL,
			       "%s: the protocol name %s belongs to a built-in protocol; choose "
			       "another name so that results can tell them apart",
			       path, p->name);
	*ret = p;
	return 0;
}

int gn_plugin_find(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	if (!strchr(name, '/')) {
		const struct gn_protocol *p = gn_protocol_find(name);

		if (!p)
			return gn_fail(err, -EINVAL,
				       "unknown protocol %s; to load a plugin file, write "
				       "its path with a slash: ./%s",
				       name, name);
		*ret = p;
		return 0;
	}
	return load(name, ret, err); /* the slash keeps dlopen() from searching the library path */
}
