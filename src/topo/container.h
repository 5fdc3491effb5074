/* SPDX-License-Identifier: MIT */
/* The settings of a node that runs a container image. Planning never looks at the image itself, so a NULL or
 * zero value here means that the image decides. */
#pragma once

#include <string.h>
#include <sys/resource.h>
#include <sys/types.h>

#include "topo/program.h"
#include "util/util.h"

enum gn_image_transport {
	GN_IMAGE_NAME, /* a name that the cache, Docker, Podman or a registry knows */
	GN_IMAGE_DOCKER_ARCHIVE,
	GN_IMAGE_OCI_ARCHIVE,
	GN_IMAGE_OCI_LAYOUT,
	GN_IMAGE_BUILD,
};

/* Return the transport that the prefix of @text selects. Such a prefix ends at the first colon. */
static inline enum gn_image_transport gn_image_transport_of(const char *text)
{
	static const char *const prefixes[] = {
		[GN_IMAGE_DOCKER_ARCHIVE] = "docker-archive:",
		[GN_IMAGE_OCI_ARCHIVE] = "oci-archive:",
		[GN_IMAGE_OCI_LAYOUT] = "oci:",
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(prefixes); i++)
		if (prefixes[i] && !strncmp(text, prefixes[i], strlen(prefixes[i])))
			return (enum gn_image_transport)i;
	return GN_IMAGE_NAME;
}

enum gn_image_pull { GN_PULL_MISSING, GN_PULL_ALWAYS, GN_PULL_NEVER };

struct gn_image_source {
	enum gn_image_transport transport;
	const char *text; /* for messages and results */
	const char *path; /* absolute path of the archive, the layout or the build context; otherwise NULL */
	/* The image's name. For an archive or a layout, it selects one of several images, and for a build it
	 * is the tag of the result; it is optional in both cases. */
	const char *name;
	const char *platform;
	enum gn_image_pull pull;
	const char *dockerfile, *target; /* of a build; the Dockerfile's path is absolute */
	const struct gn_named_text *args;
	uint32_t n_args;
};

enum gn_volume_type { GN_VOLUME_MANAGED, GN_VOLUME_BIND, GN_VOLUME_TMPFS, GN_VOLUME_TEXT };

struct gn_volume {
	enum gn_volume_type type;
	/* The name of a shared volume, or NULL for a volume of the node alone; the absolute path of a bind
	 * mount; or the contents of a text file. */
	const char *source;
	const char *target;  /* absolute, without empty, "." or ".." components */
	const char *subpath; /* relative to a managed volume, with the same restrictions; or NULL */
	bool in_project;     /* the source of a bind mount is in the directory of the topology file */
	bool of_machine;     /* the bind mount requires --trust, and no copy can replace its source */
	bool read_only;
	bool copy;	   /* an empty managed volume receives the image's files at the target */
	bool create;	   /* a missing source of a bind mount is created as a directory */
	uint64_t size;	   /* of a tmpfs, in bytes; 0 for the kernel's default */
	mode_t mode;	   /* of a tmpfs or a text file */
	uint32_t uid, gid; /* of a tmpfs */
};

struct gn_ulimit {
	const char *name;
	int resource;
	struct rlimit limit;
};

/* The environment, files, stop signal and supervision of a container are in its struct gn_program. */
struct gn_container {
	struct gn_image_source image;
	/* As in Docker, an entrypoint also discards the image's command. Both lists may be empty. */
	gn_strv entrypoint, arguments;
	/* The list was written as a string, so gossipnet substitutes variables such as $IP in its words. */
	bool expands_entrypoint, expands_arguments;
	const char *user; /* USER[:GROUP], by name or number */
	const char *working_dir;
	const struct gn_volume *volumes;
	const struct gn_ulimit *ulimits;
	const struct gn_named_text *devices; /* the path in the container (name) and on this machine (text) */
	uint32_t n_volumes, n_ulimits, n_devices;
	gn_strv groups;	       /* supplementary groups; never NULL */
	uint64_t capabilities; /* bit n: the capability with the number n is in the bounding set */
	uint64_t shm_size;
	/* The place of the first setting that requires --trust, and the reason; or NULL. */
	const char *distrust;
	bool has_variables; /* the program's environment contains NAME, IP and the like */
	bool init, read_only, tty, stdin_open, no_new_privileges, seccomp, privileged;
};
