// Maps VA-API's numeric ids to objects. All types of object share one table.
#include <pthread.h>

#include "driver.h"

static void *objects[16384];
static pthread_mutex_t objects_lock = PTHREAD_MUTEX_INITIALIZER;

void *create_object(size_t size, VAGenericID *id) {
    pthread_mutex_lock(&objects_lock);
    for (*id = 1; objects[*id]; ++*id)
        if (*id == COUNT(objects) - 1) abort();
    void *object = objects[*id] = calloc(1, size);
    pthread_mutex_unlock(&objects_lock);
    return object;
}

void *find_object(VAGenericID id) { return id < COUNT(objects) ? objects[id] : NULL; }

void destroy_object(VAGenericID id) {
    if (id >= COUNT(objects)) return;
    pthread_mutex_lock(&objects_lock);
    free(objects[id]);
    objects[id] = NULL;
    pthread_mutex_unlock(&objects_lock);
}
